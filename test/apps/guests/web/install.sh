#!/bin/sh
set -eu
export DEBIAN_FRONTEND=noninteractive
apt-get update
apt-get install -y --no-install-recommends -o Dpkg::Options::=--force-unsafe-io \
  nginx php-fpm php wordpress wordpress-theme-twentytwentyfive
apt-get clean
