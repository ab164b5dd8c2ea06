#!/bin/sh
# Transmission holds one torrent of its own, without a tracker, and looks for no peers.
set -eu
systemctl stop transmission-daemon
cat > /etc/transmission-daemon/settings.json <<'END'
{
  "download-dir": "/var/lib/transmission-daemon/downloads",
  "dht-enabled": false,
  "lpd-enabled": false,
  "pex-enabled": false,
  "port-forwarding-enabled": false,
  "rpc-authentication-required": true,
  "rpc-username": "owner",
  "rpc-password": "torrent-test-password",
  "rpc-whitelist-enabled": false
}
END
systemctl enable --now transmission-daemon
cd /var/lib/transmission-daemon/downloads
echo 'Plum jam' > pantry.txt
transmission-create -o pantry.torrent pantry.txt
curl -sS -o /dev/null --retry 30 --retry-delay 1 --retry-all-errors http://localhost:9091/
transmission-remote -n owner:torrent-test-password --add pantry.torrent
