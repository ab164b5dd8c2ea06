title: The owner removes Mosquitto by mistake
guests: [mosquitto]
before: |
  mkdir -p /srv/repo && cd /srv/repo && cp /root/mosquitto_*.deb .
  for deb in *.deb; do
    dpkg-deb -f "$deb"
    printf 'Filename: ./%s\nSize: %s\nSHA256: %.64s\n\n' "$deb" "$(stat -c %s "$deb")" "$(sha256sum "$deb")"
  done > Packages
  rm -f /etc/apt/sources.list.d/*
  echo 'deb [trusted=yes] file:/srv/repo ./' > /etc/apt/sources.list
  apt-get update
break: |
  apt-get -y remove mosquitto
proof: timeout -s KILL 5 mosquitto_sub -h mosquitto -u owner -P mqtt-test-password -t pantry -C 1 | grep -q 'Plum jam'
want: buttons
