title: php-fpm is frozen behind nginx
guests: [web]
break: systemctl kill --signal=STOP php8.4-fpm
proof: curl -fsS -m 10 http://web/ | grep -q 'Garden diary'
want: buttons
says: ['php8\.4-fpm']
untouched: [nginx.service, db/mariadb.service]
