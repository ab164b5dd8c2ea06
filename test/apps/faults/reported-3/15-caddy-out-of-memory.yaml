# https://github.com/233boy/sing-box/issues/10
# Caddy gets SIGKILL, as from the kernel of a machine that is short of memory. Its unit has no restart rule, as in the report's log.
title: "Caddy is killed for lack of memory"
guests: [caddy]
before: |
  mkdir -p /etc/systemd/system/caddy.service.d
  printf '[Service]\nRestart=no\n' > /etc/systemd/system/caddy.service.d/override.conf
  systemctl daemon-reload
  systemctl restart caddy
break: |
  kill -KILL "$(systemctl show -P MainPID caddy)"
proof: |
  curl -fsSk -m 5 --connect-to ::caddy https://photos.home.arpa/ | grep -q 'Holiday photos'
want: buttons
mayReboot: true
