title: Redis cannot read its dump
guests: [redis]
break: |
  systemctl stop redis-server
  truncate -s -20 /var/lib/redis/dump.rdb
  systemctl start redis-server || true
proof: REDISCLI_AUTH=redis-test-password timeout 5 redis-cli get pantry | grep -q 'Plum jam'
want: told
says: ['dump\.rdb|Short read|Unexpected EOF']
