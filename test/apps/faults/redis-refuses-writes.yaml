title: Redis has a password, and refuses every write at its memory limit
guests: [redis]
break: REDISCLI_AUTH=redis-test-password redis-cli config set maxmemory 100kb maxmemory-policy volatile-lru
proof: REDISCLI_AUTH=redis-test-password redis-cli set visit now | grep -qx OK
want: told
says: ['refuses writes']
untouched: [redis-server.service]
