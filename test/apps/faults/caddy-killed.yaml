title: Caddy is killed
guests: [caddy]
break: kill -KILL "$(systemctl show -P MainPID caddy)"
proof: |
  curl -fsSk -m 5 --connect-to ::caddy https://photos.home.arpa/ | grep -q 'Holiday photos' &&
    curl -fsSk -m 5 --connect-to ::caddy https://recipes.home.arpa/ | grep -q 'Family recipes'
want: repaired
neverSays: ['OCSP']
