title: A lost library hides a mistake in the settings of Redis
guests: [redis]
break:
  - run: echo 'nonsense on' >>/etc/redis/redis.conf
  - waitS: 8
  - run: |
      rm /usr/lib/*/liblzf.so.1*
      systemctl restart redis-server || true
proof: |
  REDISCLI_AUTH=redis-test-password timeout 5 redis-cli -h redis get pantry | grep -q 'Plum jam'
want: buttons
