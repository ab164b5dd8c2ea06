title: One button reverts a typo in the Caddyfile
guests: [caddy]
break: |
  sed -i 's/reverse_proxy nas:8002/reverse_prxy nas:8002/' /etc/caddy/Caddyfile
  systemctl restart caddy || true
proof: curl -fsSk -m 5 --connect-to ::caddy https://recipes.home.arpa/ | grep -q 'Family recipes'
want: buttons
clicks: 1
