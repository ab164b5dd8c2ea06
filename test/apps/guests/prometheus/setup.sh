#!/bin/sh
# Prometheus scrapes itself and its node exporter.
set -eu
cat > /etc/prometheus/prometheus.yml <<'END'
global:
  scrape_interval: 10s
scrape_configs:
  - job_name: prometheus
    static_configs:
      - targets: ['localhost:9090']
  - job_name: node
    static_configs:
      - targets: ['localhost:9100']
END
echo 'ARGS="--collector.disable-defaults --collector.loadavg --collector.meminfo"' \
  > /etc/default/prometheus-node-exporter
# One old sample shows that the history is whole. It must outlast the cache of this guest.
echo 'ARGS="--storage.tsdb.retention.time=100y"' > /etc/default/prometheus
systemctl stop prometheus
printf 'jars_of_jam 42 1700000000\n# EOF\n' > /tmp/history
promtool tsdb create-blocks-from openmetrics /tmp/history /var/lib/prometheus/metrics2
chown -R prometheus: /var/lib/prometheus
systemctl restart prometheus prometheus-node-exporter
