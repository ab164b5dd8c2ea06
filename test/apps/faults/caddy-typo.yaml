title: The Caddyfile has a typo
guests: [caddy]
break: |
  sed -i 's/reverse_proxy nas:8002/reverse_prxy nas:8002/' /etc/caddy/Caddyfile
  systemctl restart caddy || true
proof: |
  curl -fsSk -m 5 --connect-to ::caddy https://photos.home.arpa/ | grep -q 'Holiday photos' &&
    curl -fsSk -m 5 --connect-to ::caddy https://recipes.home.arpa/ | grep -q 'Family recipes'
want: told
says: ['reverse_prxy', '/etc/caddy/Caddyfile']
