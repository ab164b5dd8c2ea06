title: Old temporary files use up the inodes of Prometheus
guests: [prometheus]
break: |
  # This must never fill the disk of the machine that runs the tests.
  [ "$(df -m --output=size / | tail -1)" -le 2048 ] || exit 1
  mkdir /var/tmp/sessions
  cd /var/tmp/sessions
  seq -f 'session-%.0f' "$(df --output=iavail / | tail -1)" | xargs touch -d '60 days ago' 2>/dev/null || true
proof: |
  [ "$(df --output=iavail / | tail -1)" -ge 1000 ] &&
    curl -fsS -m 5 'http://prometheus:9090/api/v1/query?query=jars_of_jam&time=1700000001' | grep -q '"42"'
want: buttons
says: ['inode', '/var/tmp/sessions']
clicks: 2
withinS: 900
