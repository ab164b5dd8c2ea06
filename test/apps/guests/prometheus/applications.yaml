prometheus:
  unit: prometheus
  port: 9090
  data: [/var/lib/prometheus]
  proof: |
    curl -fsS -m 5 'http://prometheus:9090/api/v1/query?query=jars_of_jam&time=1700000001' | grep -q '"42"'
