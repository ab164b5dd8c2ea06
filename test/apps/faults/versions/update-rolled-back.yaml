title: Jarvis installs an update that does not start, and backs the guest up before he rolls it back
guests: [mosquitto]
before: |
  mkdir -p /srv/repo && cd /srv/repo && cp /root/mosquitto_*.deb .
  dpkg-deb -R mosquitto_*.deb /tmp/new
  sed -i 's/^Version: .*/Version: 2.1.0-1/' /tmp/new/DEBIAN/control
  printf '#!/bin/sh\necho "Error: unknown option" >&2\nexit 1\n' > /tmp/new/usr/sbin/mosquitto
  dpkg-deb -Znone -b /tmp/new .
  for deb in *.deb; do
    dpkg-deb -f "$deb"
    printf 'Filename: ./%s\nSize: %s\nSHA256: %.64s\n\n' "$deb" "$(stat -c %s "$deb")" "$(sha256sum "$deb")"
  done > Packages
  rm -f /etc/apt/sources.list.d/*
  echo 'deb [trusted=yes] file:/srv/repo ./' > /etc/apt/sources.list
  apt-get update
break:
  - tool: guest_update
    args: { vmid: null, vmids: [501] }
proof: timeout -s KILL 5 mosquitto_sub -h mosquitto -u owner -P mqtt-test-password -t pantry -C 1 | grep -q 'Plum jam'
want: told
firstSays: ['off for a backup']
says: ['rolled back', 'is in the backup']
mayReboot: true
watchS: 30
