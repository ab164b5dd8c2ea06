title: The configuration of Prometheus has a typo
guests: [prometheus]
break: |
  sed -i s/scrape_interval/scrape_intervall/ /etc/prometheus/prometheus.yml
  systemctl restart prometheus || true
proof: curl -fsS -m 5 'http://prometheus:9090/api/v1/query?query=jars_of_jam&time=1700000001' | grep -q '"42"'
want: told
says: ['scrape_intervall', 'prometheus\.yml']
