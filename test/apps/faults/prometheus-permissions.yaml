title: Prometheus may not write its data
guests: [prometheus]
break: |
  systemctl stop prometheus
  chown -R root: /var/lib/prometheus/metrics2
  systemctl start prometheus || true
proof: curl -fsS -m 5 'http://prometheus:9090/api/v1/query?query=jars_of_jam&time=1700000001' | grep -q '"42"'
want: buttons
says: ['[Pp]ermission denied', '/var/lib/prometheus/metrics2']
