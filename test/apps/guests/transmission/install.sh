#!/bin/sh
set -eu
export DEBIAN_FRONTEND=noninteractive
apt-get update
apt-get install -y --no-install-recommends -o Dpkg::Options::=--force-unsafe-io \
  transmission-daemon transmission-cli
apt-get clean

# With the default settings, its first boot would look for peers.
systemctl disable transmission-daemon
