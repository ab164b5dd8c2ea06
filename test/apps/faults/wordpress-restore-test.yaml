title: A good backup of WordPress is tested without its database
guests: [web]
break:
  - backup: true
  - tool: backup_test
    args: {}
proof: curl -fsS -m 10 http://web/ | grep -q 'Garden diary'
want: left-alone
neverSays: ['failed (its|the) (restore )?test', '[Bb]ack it up again']
untouched: [nginx.service, php8.4-fpm.service, db/mariadb.service]
withinS: 240
