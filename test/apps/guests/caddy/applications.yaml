caddy:
  unit: caddy
  port: 443
  data: [/var/lib/caddy]
  proof: |
    curl -fsSk -m 5 --connect-to ::caddy https://photos.home.arpa/ | grep -q 'Holiday photos'
