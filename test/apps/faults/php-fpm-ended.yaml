title: php-fpm ends after SIGTERM
guests: [web]
break: kill -TERM "$(systemctl show -P MainPID php8.4-fpm)"
proof: curl -fsS -m 10 http://web/ | grep -q 'Garden diary'
want: repaired
says: ['php8\.4-fpm']
untouched: [nginx.service, db/mariadb.service]
