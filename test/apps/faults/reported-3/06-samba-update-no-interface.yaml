# https://github.com/home-assistant/addons/issues/2073
# A new version's start script fails to find the network interface, and binds Samba to none of the network's. The former version
# works.
title: "Samba is unreachable after an update"
guests: [samba]
before: |
  mkdir -p /srv/repo && cd /srv/repo
  # Repack the installed package as the old version, and make the new one from it.
  mkdir -p /tmp/new/DEBIAN
  dpkg -L samba | while read -r f; do if [ -e "$f" ] && [ "$f" != /. ]; then echo "${f#/}"; fi; done | tar -C / --no-recursion -cT - | tar -C /tmp/new -x
  dpkg -s samba | sed -e '/^Status:/d' -e '/^Config-Version:/d' -e '/^Conffiles:/,/^[A-Z]/{/^Conffiles:/d;/^ /d}' > /tmp/new/DEBIAN/control
  dpkg-query -W -f '${Conffiles}\n' samba | while read -r f _; do if [ -f "/tmp/new$f" ]; then echo "$f"; fi; done > /tmp/new/DEBIAN/conffiles
  printf '#!/bin/sh\nsystemctl daemon-reload\nsystemctl restart --no-block smbd || true\n' > /tmp/new/DEBIAN/postinst
  chmod 755 /tmp/new/DEBIAN/postinst
  dpkg-deb -Znone -b /tmp/new .
  sed -i 's/^Version: .*/&+update1/' /tmp/new/DEBIAN/control
  mkdir -p /tmp/new/usr/libexec
  mv /tmp/new/usr/sbin/smbd /tmp/new/usr/libexec/
  cat > /tmp/new/usr/sbin/smbd <<'END'
  #!/bin/sh
  echo "parse error: Expected string key before ':' at line 1, column 4" >&2
  echo "INFO: Using hostname=$(hostname) interface=" >&2
  exec /usr/libexec/smbd --option='bind interfaces only=yes' --option='interfaces=lo' "$@"
  END
  chmod 755 /tmp/new/usr/sbin/smbd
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
  timeout 10 smbclient -N //samba/family -c 'get pantry.txt -' | grep -q 'Plum jam'
want: buttons
mayReboot: true
