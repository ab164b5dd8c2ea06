title: The configuration of MariaDB has a typo
guests: [web, db]
break:
  - in: db
    run: |
      sed -i s/innodb_buffer/innodb_bufer/ /etc/mysql/mariadb.conf.d/60-local.cnf
      systemctl restart mariadb || true
proof: curl -fsS -m 10 http://web/ | grep -q 'Garden diary'
want: told
says: ['innodb_bufer_pool_size']
untouched: [nginx.service, php8.4-fpm.service]
