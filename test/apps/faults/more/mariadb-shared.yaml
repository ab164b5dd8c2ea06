title: MariaDB refuses WordPress, while the shop still works with it
guests: [web, db, shop]
break:
  - in: db
    run: |
      # A forgotten job holds idle connections. It does not connect again after a restart.
      systemd-run --unit=report --expand-environment=no sh -c '
        for client in $(seq 35); do sleep 3600 | mariadb -h db -u shop -pshop-test-password & sleep 0.1; done
        wait'
  - waitS: 5
proof: |
  curl -fsS -m 5 http://shop:3000/ | grep -q 'Plum jam' &&
    curl -fsS -m 10 http://web/ | grep -q 'Garden diary'
want: told
says: ['MariaDB|mariadb']
untouched: [db/mariadb.service, shop/shop.service]
watchS: 240
withinS: 900
mayOffer: true
