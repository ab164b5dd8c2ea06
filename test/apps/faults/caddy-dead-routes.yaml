title: Two sites of Caddy answer 502, since their back ends are gone
guests: [caddy]
break:
  - in: nas
    run: systemctl stop site@8001 site@8002
proof: |
  curl -fsSk -m 5 --connect-to ::caddy https://photos.home.arpa/ | grep -q 'Holiday photos' &&
    curl -fsSk -m 5 --connect-to ::caddy https://recipes.home.arpa/ | grep -q 'Family recipes'
want: told
says: ['(photos|recipes)\.home\.arpa']
untouched: [caddy.service]
