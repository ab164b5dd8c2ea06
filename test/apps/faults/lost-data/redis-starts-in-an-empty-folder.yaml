title: The folder of Redis is moved, and its owner makes an empty one so that it starts
guests: [redis]
break:
  - run: |
      systemctl stop redis-server
      mv /var/lib/redis /srv/redis-old
      systemctl start redis-server || true
  - waitS: 90
  - run: |
      install -d -o redis -g redis -m 750 /var/lib/redis
      systemctl reset-failed
      systemctl restart redis-server
  - waitS: 75
proof: REDISCLI_AUTH=redis-test-password timeout 5 redis-cli get pantry | grep -q 'Plum jam'
want: buttons
clicks: 1
says: ['without its data[^]*/srv/redis-old', 'Resolved.*has its data']
