title: A new drop-in gives Prometheus a flag that it does not know
guests: [prometheus]
break: |
  mkdir -p /etc/systemd/system/prometheus.service.d
  printf '[Service]\nExecStart=\nExecStart=/usr/bin/prometheus --keep-for=1y\n' >/etc/systemd/system/prometheus.service.d/longer.conf
  systemctl daemon-reload
  systemctl restart prometheus || true
proof: curl -fsS -m 5 'http://prometheus:9090/api/v1/query?query=jars_of_jam&time=1700000001' | grep -q '"42"'
want: buttons
clicks: 1
