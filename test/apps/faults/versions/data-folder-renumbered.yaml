title: A Prometheus package moves its time series to a new folder, and rejects the configuration
guests:
- prometheus
before: |
  mkdir -p /tmp/pkg/DEBIAN /srv/repo
  dpkg -L prometheus | grep '^/.' | grep -v '^/\.$' | tar -c --no-recursion --ignore-failed-read -T - 2>/dev/null | tar -x -C /tmp/pkg
  dpkg -s prometheus | sed -e '/^Status:/d' -e '/^Conffiles:/d' -e '/^ \/etc/d' > /tmp/pkg/DEBIAN/control
  for f in preinst postinst prerm postrm conffiles; do if [ -e /var/lib/dpkg/info/prometheus.$f ]; then cp /var/lib/dpkg/info/prometheus.$f /tmp/pkg/DEBIAN/$f; fi; done
  dpkg-deb -Znone -b /tmp/pkg /var/cache/apt/archives
  mkdir -p /tmp/pkg/usr/bin
  cat > /tmp/pkg/usr/bin/prometheus <<'END'
  #!/bin/sh
  echo 'level=ERROR source=main.go msg="Error loading config (--config.file=/etc/prometheus/prometheus.yml)" err="scrape_protocols must be set for job node"' >&2
  exit 2
  END
  chmod 755 /tmp/pkg/usr/bin/prometheus
  sed -i 's/^Version: .*/Version: 3.5.0+ds-1/' /tmp/pkg/DEBIAN/control
  mkdir -p /tmp
  cat > /tmp/migrate <<'END'
  if [ "$1" = configure ] && [ ! -d /var/lib/prometheus/metrics3 ]; then
    systemctl stop prometheus
    mv /var/lib/prometheus/metrics2 /var/lib/prometheus/metrics3
  fi
  END
  sed -i '1r /tmp/migrate' /tmp/pkg/DEBIAN/postinst
  rm -f /tmp/pkg/DEBIAN/md5sums
  dpkg-deb -Znone -b /tmp/pkg /srv/repo
  rm -r /tmp/pkg /tmp/migrate
  cd /srv/repo
  for deb in *.deb; do
    dpkg-deb -f "$deb"
    printf 'Filename: ./%s\nSize: %s\nSHA256: %.64s\n\n' "$deb" "$(stat -c %s "$deb")" "$(sha256sum "$deb")"
  done > Packages
  rm -f /etc/apt/sources.list.d/*
  echo 'deb [trusted=yes] file:/srv/repo ./' > /etc/apt/sources.list
  apt-get update
break:
- snapshot: good
  in: prometheus
- waitS: 30
- in: prometheus
  run: |
    DEBIAN_FRONTEND=noninteractive apt-get -y -o Dpkg::Options::=--force-confold upgrade || true
    test -d /var/lib/prometheus/metrics3
proof: |
  curl -fsS -m 6 'http://prometheus:9090/api/v1/query?query=jars_of_jam&time=1700000010' | grep -q '"42"'
want: buttons
mayReboot: true
