# https://github.com/caddyserver/website/issues/253
# After a burst of requests Caddy is killed, which stands in for the exhausted machine. Its unit has no restart rule.
title: "Caddy stays down after a burst of visitors"
guests: [caddy]
before: |
  mkdir -p /etc/systemd/system/caddy.service.d
  printf '[Service]\nRestart=no\n' > /etc/systemd/system/caddy.service.d/override.conf
  systemctl daemon-reload
  systemctl restart caddy
break: |
  for i in $(seq 40); do curl -sk -m 3 -o /dev/null --connect-to ::127.0.0.1 https://start.home.arpa/ & done
  wait
  systemctl kill -s KILL caddy
proof: |
  curl -fsSk -m 5 --connect-to ::caddy https://photos.home.arpa/ | grep -q 'Holiday photos'
want: buttons
mayReboot: true
