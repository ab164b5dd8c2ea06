#!/bin/sh
set -eu
export DEBIAN_FRONTEND=noninteractive
apt-get update
apt-get install -y --no-install-recommends -o Dpkg::Options::=--force-unsafe-io \
  nodejs node-corepack
apt-get clean

# Debian's npm would bring some 350 packages, so corepack fetches npm as one.
export COREPACK_NPM_REGISTRY="${npm_config_registry%/}"
corepack npm@10.9.2 install --global --prefix /usr/local --no-audit --no-fund \
  --no-update-notifier --omit=optional node-red@4.0.9
rm -rf /root/.npm /root/.cache
