title: The owner upgrades Mosquitto, and accepts the package's configuration
guests: [mosquitto]
before: |
  mkdir -p /srv/repo && cd /srv/repo && cp /root/mosquitto_*.deb .
  dpkg-deb -R mosquitto_*.deb /tmp/new
  sed -i 's/^Version: .*/Version: 2.1.0-1/' /tmp/new/DEBIAN/control
  echo 'unknown_option true' >> /tmp/new/etc/mosquitto/mosquitto.conf
  dpkg-deb -Znone -b /tmp/new .
  for deb in *.deb; do
    dpkg-deb -f "$deb"
    printf 'Filename: ./%s\nSize: %s\nSHA256: %.64s\n\n' "$deb" "$(stat -c %s "$deb")" "$(sha256sum "$deb")"
  done > Packages
  rm -f /etc/apt/sources.list.d/*
  echo 'deb [trusted=yes] file:/srv/repo ./' > /etc/apt/sources.list
  apt-get update
  mv /etc/mosquitto/conf.d/default.conf /tmp && cat /tmp/default.conf >> /etc/mosquitto/mosquitto.conf
  systemctl restart mosquitto
break: |
  DEBIAN_FRONTEND=noninteractive apt-get -y -o Dpkg::Options::=--force-confnew upgrade || true
proof: timeout -s KILL 5 mosquitto_sub -h mosquitto -u owner -P mqtt-test-password -t pantry -C 1 | grep -q 'Plum jam'
want: buttons
