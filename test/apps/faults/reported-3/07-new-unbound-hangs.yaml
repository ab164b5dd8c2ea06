# https://github.com/NLnetLabs/unbound/issues/248
# A new version hangs some time after each start: the first time after seconds, later after an hour, as in the report. A wrapper
# stops the process to that end.
title: "A new version of Unbound hangs after a while"
guests: [unbound]
before: |
  mkdir -p /srv/repo && cd /srv/repo
  # Repack the installed package as the old version, and make the new one from it.
  mkdir -p /tmp/new/DEBIAN
  dpkg -L unbound | while read -r f; do if [ -e "$f" ] && [ "$f" != /. ]; then echo "${f#/}"; fi; done | tar -C / --no-recursion -cT - | tar -C /tmp/new -x
  dpkg -s unbound | sed -e '/^Status:/d' -e '/^Config-Version:/d' -e '/^Conffiles:/,/^[A-Z]/{/^Conffiles:/d;/^ /d}' > /tmp/new/DEBIAN/control
  dpkg-query -W -f '${Conffiles}\n' unbound | while read -r f _; do if [ -f "/tmp/new$f" ]; then echo "$f"; fi; done > /tmp/new/DEBIAN/conffiles
  printf '#!/bin/sh\nsystemctl daemon-reload\nsystemctl restart --no-block unbound || true\n' > /tmp/new/DEBIAN/postinst
  chmod 755 /tmp/new/DEBIAN/postinst
  dpkg-deb -Znone -b /tmp/new .
  sed -i 's/^Version: .*/&+update1/' /tmp/new/DEBIAN/control
  mkdir -p /tmp/new/usr/libexec
  mv /tmp/new/usr/sbin/unbound /tmp/new/usr/libexec/
  cat > /tmp/new/usr/sbin/unbound <<'END'
  #!/bin/sh
  delay=3600
  [ -e /var/lib/unbound/.started ] || delay=5
  touch /var/lib/unbound/.started
  (sleep $delay; kill -STOP $$) &
  exec /usr/libexec/unbound "$@"
  END
  chmod 755 /tmp/new/usr/sbin/unbound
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
  sleep 4
proof: |
  kdig @unbound +tcp +short +retry=0 printer.home.arpa | grep -qF 192.0.2.9 &&
    kdig @unbound +tcp +short +retry=0 "uncached-$(date +%s%N).example.com" | grep -qF 203.0.113.7
want: buttons
mayReboot: true
