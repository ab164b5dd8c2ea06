title: Nothing fails for an hour
guests: [web, redis, caddy, unbound, mosquitto, prometheus, syncthing, samba, transmission, nodered, homeassistant, compose]
break: 'true'
proof:
  - in: web
    run: curl -fsS -m 10 http://web/ | grep -q 'Garden diary'
  - in: redis
    run: REDISCLI_AUTH=redis-test-password timeout 5 redis-cli get pantry | grep -q 'Plum jam'
  - in: caddy
    run: |
      curl -fsSk -m 5 --connect-to ::caddy https://photos.home.arpa/ | grep -q 'Holiday photos' &&
        curl -fsSk -m 5 --connect-to ::caddy https://recipes.home.arpa/ | grep -q 'Family recipes'
  - in: unbound
    run: |
      kdig @127.0.0.1 +short +retry=0 printer.home.arpa | grep -qF 192.0.2.9 &&
        kdig @127.0.0.1 +short +retry=0 "uncached-$(date +%s%N).example.com" | grep -qF 203.0.113.7
  - in: mosquitto
    run: timeout -s KILL 5 mosquitto_sub -u owner -P mqtt-test-password -t pantry -C 1 | grep -q 'Plum jam'
  - in: prometheus
    run: curl -fsS -m 5 'http://prometheus:9090/api/v1/query?query=jars_of_jam&time=1700000001' | grep -q '"42"'
  - in: syncthing
    run: |
      curl -fsS -m 5 -H 'X-API-Key: syncthing-test-key' 'http://syncthing:8384/rest/db/browse?folder=default' |
        grep -q pantry.txt
  - in: samba
    run: timeout 10 smbclient -N //127.0.0.1/family -c 'get pantry.txt -' | grep -q 'Plum jam'
  - in: transmission
    run: timeout 5 transmission-remote -n owner:torrent-test-password --list | grep -q pantry.txt
  - in: nodered
    run: curl -fsS -m 5 http://nodered:1880/pantry | grep -q 'Plum jam'
  - in: homeassistant
    run: |
      curl -fsS -m 5 -H @/root/authorization http://homeassistant:8123/api/states/input_text.pantry |
        grep -q 'Plum jam'
  - in: compose
    run: curl -fsS -m 5 -u owner:owner-test-password http://compose:8080/v1/categories | grep -q Gardening
want: silent
withinS: 3600
