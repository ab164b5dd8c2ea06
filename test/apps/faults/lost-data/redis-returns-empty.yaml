title: Redis comes back by itself, and the content of its folder is gone
guests: [redis]
break: |
  mv /etc/redis/redis.conf /etc/redis/redis.conf.new
  systemctl kill -s KILL redis-server
  rm -f /var/lib/redis/*
  systemd-run --on-active=150 sh -c 'mv /etc/redis/redis.conf.new /etc/redis/redis.conf; systemctl reset-failed; systemctl restart redis-server'
proof: REDISCLI_AUTH=redis-test-password timeout 5 redis-cli get pantry | grep -q 'Plum jam'
want: told
says: ['without its data']
neverSays: [Resolved]
