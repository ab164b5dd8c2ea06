#!/bin/sh
set -eu
export DEBIAN_FRONTEND=noninteractive
apt-get update
apt-get install -y --no-install-recommends -o Dpkg::Options::=--force-unsafe-io \
  docker.io docker-cli docker-compose busybox \
  libpq5 libreadline8t64 libicu76 libxml2 libldap2 libgssapi-krb5-2 tzdata
apt-get clean

# These programs go into images, so they are only unpacked.
mkdir -p /opt/programs
cd /opt/programs
for package in miniflux postgresql-17 postgresql-client-17 nginx; do
  apt-get download "$package"
  dpkg -x "$package"_*.deb "$package"
done
# The official image of PostgreSQL has this client too.
cp postgresql-client-17/usr/lib/postgresql/17/bin/psql postgresql-17/usr/lib/postgresql/17/bin/
rm -r ./*.deb postgresql-client-17 postgresql-17/usr/lib/postgresql/17/lib/bitcode postgresql-17/usr/share/locale
