# https://github.com/caddyserver/website/issues/244
# One client keeps opening connections until Caddy chokes. It is scaled down to a low limit of open files and connections over the
# guest's own loopback.
title: "One client chokes Caddy"
guests: [caddy]
before: |
  mkdir -p /etc/systemd/system/caddy.service.d
  printf '[Service]\nLimitNOFILE=64\n' > /etc/systemd/system/caddy.service.d/override.conf
  systemctl daemon-reload
  systemctl restart caddy
break: |
  systemd-run --unit=visitors -p LimitNOFILE=4096 bash -c 'while :; do (for i in $(seq 100); do exec {fd}<>/dev/tcp/127.0.0.1/443; done; sleep 30) & sleep 10; done'
  sleep 5
proof: |
  curl -fsSk -m 5 --connect-to ::caddy https://photos.home.arpa/ | grep -q 'Holiday photos'
want: buttons
mayReboot: true
