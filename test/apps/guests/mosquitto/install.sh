#!/bin/sh
set -eu
export DEBIAN_FRONTEND=noninteractive
apt-get update
apt-get install -y --no-install-recommends -o Dpkg::Options::=--force-unsafe-io \
  mosquitto mosquitto-clients
apt-get clean

# The owner reinstalls this package later, when the guest has no way out.
cd /root
apt-get download mosquitto
