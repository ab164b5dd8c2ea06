nginx:
  unit: nginx
  port: 443
  proof: |
    curl -fsSk -m 8 --connect-to ::frontdoor https://start.home.arpa/ | grep -q 'Welcome home'
