title: Syncthing crashes in a loop with pauses of five seconds, and has no check
guests: [syncthing]
unchecked: [syncthing]
before: |
  mkdir -p /etc/systemd/system/syncthing@root.service.d
  printf '[Unit]\nStartLimitIntervalSec=0\n[Service]\nRestart=always\nRestartSec=5\n' > /etc/systemd/system/syncthing@root.service.d/override.conf
  systemctl daemon-reload
break: |
  systemctl stop syncthing@root
  truncate -s 500 /root/.local/state/syncthing/config.xml
  systemctl start syncthing@root || true
proof: |
  curl -fsS -m 5 -H 'X-API-Key: syncthing-test-key' 'http://syncthing:8384/rest/db/browse?folder=default' |
    grep -q pantry.txt
want: told
says: ['[Ss]yncthing']
withinS: 720
