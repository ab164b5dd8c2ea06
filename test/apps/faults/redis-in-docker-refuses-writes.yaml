title: Redis runs in Docker with a password, and refuses every write at its memory limit
guests: [cache]
break: REDISCLI_AUTH=redis-test-password redis-cli -h cache -p 6380 config set maxmemory 100kb
proof: REDISCLI_AUTH=redis-test-password redis-cli -h cache -p 6380 set visit now | grep -qx OK
want: told
says: ['refuses writes']
untouched: [cache-redis-1]
