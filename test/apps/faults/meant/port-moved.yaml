title: The owner moves Redis to another port, where it works
guests: [redis]
break: |
  sed -i 's/^port 6379/port 6380/' /etc/redis/redis.conf
  systemctl restart redis-server
  touch /root/edited
proof: |
  port=6379; [ ! -e /root/edited ] || port=6380
  REDISCLI_AUTH=redis-test-password timeout 5 redis-cli -p $port get pantry | grep -q Plum
want: meant
firstSays: ['Did you mean this\?', 'Move the check to port 6380']
