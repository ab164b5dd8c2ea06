title: After the revert of a typo, Caddy opens its ports only after four silent minutes
guests: [caddy]
before: |
  cat > /usr/local/bin/slow-caddy <<'END'
  #!/bin/sh
  caddy adapt --config "$1" >/dev/null || exit
  [ ! -e /run/slow ] || sleep 240
  exec caddy run --config "$1"
  END
  chmod 755 /usr/local/bin/slow-caddy
  mkdir -p /etc/systemd/system/caddy.service.d
  printf '[Service]\nType=simple\nExecStart=\nExecStart=/usr/local/bin/slow-caddy /etc/caddy/Caddyfile\n' > /etc/systemd/system/caddy.service.d/slow.conf
  systemctl daemon-reload
  systemctl restart caddy
break: |
  touch /run/slow
  sed -i 's/reverse_proxy nas:8002/reverse_prxy nas:8002/' /etc/caddy/Caddyfile
  systemctl restart caddy || true
proof: curl -fsSk -m 5 --connect-to ::caddy https://recipes.home.arpa/ | grep -q 'Family recipes'
want: buttons
clicks: 1
