title: The dump of Redis is cut, and a program of its package that it never runs is deleted
guests: [redis]
break: |
  systemctl stop redis-server
  truncate -s 60 /var/lib/redis/dump.rdb
  rm /usr/bin/redis-benchmark
  systemctl start redis-server || true
proof: REDISCLI_AUTH=redis-test-password timeout 5 redis-cli get pantry | grep -q 'Plum jam'
want: told
firstSays: ['data.* seems to be damaged']
neverSays: ['since \S*redis-benchmark', 'Put back \S*redis-benchmark']
watchS: 45
