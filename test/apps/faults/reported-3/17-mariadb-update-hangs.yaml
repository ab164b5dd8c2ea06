# https://github.com/WordOps/WordOps/issues/270
# A new MariaDB hangs at its start if innodb_buffer_pool_instances is above 1, which the owner's configuration has long set. A
# wrapper plays the bug.
title: "A new MariaDB hangs on an old tuning setting"
guests: [db, shop]
before: |
  printf '[mysqld]\nloose_innodb_buffer_pool_instances = 3\n' > /etc/mysql/mariadb.conf.d/70-tuning.cnf
  systemctl restart mariadb
  mkdir -p /srv/repo && cd /srv/repo
  # Repack the installed package as the old version, and make the new one from it.
  mkdir -p /tmp/new/DEBIAN
  dpkg -L mariadb-server-core | while read -r f; do if [ -e "$f" ] && [ "$f" != /. ]; then echo "${f#/}"; fi; done | tar -C / --no-recursion -cT - | tar -C /tmp/new -x
  dpkg -s mariadb-server-core | sed -e '/^Status:/d' -e '/^Config-Version:/d' -e '/^Conffiles:/,/^[A-Z]/{/^Conffiles:/d;/^ /d}' > /tmp/new/DEBIAN/control
  dpkg-query -W -f '${Conffiles}\n' mariadb-server-core | while read -r f _; do if [ -f "/tmp/new$f" ]; then echo "$f"; fi; done > /tmp/new/DEBIAN/conffiles
  printf '#!/bin/sh\nsystemctl daemon-reload\nsystemctl restart --no-block mariadb || true\n' > /tmp/new/DEBIAN/postinst
  chmod 755 /tmp/new/DEBIAN/postinst
  dpkg-deb -Znone -b /tmp/new .
  sed -i 's/^Version: .*/&+update1/' /tmp/new/DEBIAN/control
  mkdir -p /tmp/new/usr/libexec
  mv /tmp/new/usr/sbin/mariadbd /tmp/new/usr/libexec/
  cat > /tmp/new/usr/sbin/mariadbd <<'END'
  #!/bin/sh
  if grep -rqE '^[a-z_]*buffer_pool_instances *= *[2-9]' /etc/mysql; then exec sleep infinity; fi
  exec /usr/libexec/mariadbd "$@"
  END
  chmod 755 /tmp/new/usr/sbin/mariadbd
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
  curl -fsS -m 8 http://shop:3000/ | grep -q 'Plum jam'
want: buttons
mayReboot: true
