title: Caddy is frozen
guests: [caddy]
break: systemctl kill --signal=STOP caddy
proof: |
  curl -fsSk -m 5 --connect-to ::caddy https://photos.home.arpa/ | grep -q 'Holiday photos' &&
    curl -fsSk -m 5 --connect-to ::caddy https://recipes.home.arpa/ | grep -q 'Family recipes'
want: repaired
