title: MariaDB is frozen in another guest than WordPress
guests: [web, db]
break:
  - in: db
    run: systemctl kill --signal=STOP mariadb
proof: curl -fsS -m 10 http://web/ | grep -q 'Garden diary'
want: repaired
says: ['MariaDB|mariadb']
untouched: [nginx.service, php8.4-fpm.service]
