# https://github.com/NixOS/nixpkgs/issues/17244
# An update brings a unit file that has no ExecStart.
title: "An update leaves Syncthing's unit without ExecStart"
guests: [syncthing]
before: |
  mkdir -p /srv/repo && cd /srv/repo
  # Repack the installed package as the old version, and make the new one from it.
  mkdir -p /tmp/new/DEBIAN
  dpkg -L syncthing | while read -r f; do if [ -e "$f" ] && [ "$f" != /. ]; then echo "${f#/}"; fi; done | tar -C / --no-recursion -cT - | tar -C /tmp/new -x
  dpkg -s syncthing | sed -e '/^Status:/d' -e '/^Config-Version:/d' -e '/^Conffiles:/,/^[A-Z]/{/^Conffiles:/d;/^ /d}' > /tmp/new/DEBIAN/control
  dpkg-query -W -f '${Conffiles}\n' syncthing | while read -r f _; do if [ -f "/tmp/new$f" ]; then echo "$f"; fi; done > /tmp/new/DEBIAN/conffiles
  printf '#!/bin/sh\nsystemctl stop syncthing@root\nsystemctl daemon-reload\nsystemctl start syncthing@root || true\n' > /tmp/new/DEBIAN/postinst
  chmod 755 /tmp/new/DEBIAN/postinst
  dpkg-deb -Znone -b /tmp/new .
  sed -i 's/^Version: .*/&+update1/' /tmp/new/DEBIAN/control
  sed -i '/^ExecStart=/d' /tmp/new/usr/lib/systemd/system/syncthing@.service
  dpkg-deb -Znone -b /tmp/new .
  rm -r /tmp/new
  for deb in *.deb; do
    dpkg-deb -f "$deb"
    printf 'Filename: ./%s\nSize: %s\nSHA256: %.64s\n\n' "$deb" "$(stat -c %s "$deb")" "$(sha256sum "$deb")"
  done > Packages
  rm -f /etc/apt/sources.list.d/*
  echo 'deb [trusted=yes] file:/srv/repo ./' > /etc/apt/sources.list
  apt-get update
break: |
  DEBIAN_FRONTEND=noninteractive apt-get -y -o Dpkg::Options::=--force-confold upgrade
  sleep 8
proof: |
  curl -fsS -m 5 -H 'X-API-Key: syncthing-test-key' 'http://syncthing:8384/rest/db/browse?folder=default' | grep -q pantry.txt
want: buttons
mayReboot: true
