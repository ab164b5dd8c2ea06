#!/bin/sh
# Syncthing shares one folder. It neither looks for other devices nor reports to its makers.
set -eu
export HOME=/root
syncthing generate --skip-port-probing
sed -i -E \
  -e 's#<(globalAnnounce|localAnnounce|relays|nat|crashReporting)Enabled>true#<\1Enabled>false#' \
  -e 's#<(autoUpgradeIntervalH|stunKeepaliveStartS)>[0-9]+#<\1>0#' \
  -e 's#<urAccepted>0#<urAccepted>-1#' \
  -e 's#<listenAddress>default#<listenAddress>tcp://:22000#' \
  -e 's#127.0.0.1:8384#0.0.0.0:8384#' \
  -e 's#<apikey>[^<]*#<apikey>syncthing-test-key#' \
  /root/.local/state/syncthing/config.xml
mkdir -p /root/Sync/.stfolder
echo 'Plum jam' > /root/Sync/pantry.txt
systemctl enable --now syncthing@root
