#!/bin/sh
# Makes the folder $1 with Prometheus and with base.tar, which stands in for Node's image. That archive holds
# the Debian system $2, the Node $3, the Debian packages $4 and the npm packages of the checkouts that
# follow, so that a build needs no network.
set -eu
target=$1 system=$2 node=$3 packages=$4
shift 4
part=$target.$$
trap 'rm -rf "$part"' EXIT
mkdir -p "$part/done" "$part/project"
cd "$part"
cp -a "$system" root
cp /etc/resolv.conf /etc/hosts root/etc/
apt-config dump | grep -E '^Acquire::(Check-|https?::Proxy)' >root/etc/apt/apt.conf || true
cp /etc/ssl/certs/ca-certificates.crt root/etc/ssl/certs/
chroot root sh -ec "apt-get update; apt-get install -y --no-install-recommends libatomic1 $packages; apt-get clean; useradd -mu 1000 node"
rm -rf root/etc/apt/sources.list* root/var/lib/apt/lists/* root/usr/share/doc root/usr/share/locale

cp "$node" root/usr/local/bin/node
cp -rL "$(dirname "$(realpath "$(command -v npm)")")/.." root/usr/local/lib/npm
ln -s ../lib/npm/bin/npm-cli.js root/usr/local/bin/npm
printf '%s\n' offline=true audit=false "registry=$(npm config get registry)" >root/root/.npmrc
for checkout; do
  ! cmp -s "$checkout/package-lock.json" project/package-lock.json || continue
  cp "$checkout/package.json" "$checkout/package-lock.json" "$checkout/.npmrc" project/
  npm ci --prefix project --ignore-scripts --no-audit --prefer-offline --cache "$part/root/root/.npm"
done
tar -C root -cf done/base.tar .

apt-get update
apt-get download prometheus
dpkg -x prometheus_*.deb prometheus
mv prometheus/usr/bin/prometheus done/
mv -T "$part/done" "$target"
