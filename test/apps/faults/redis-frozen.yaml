title: Redis is frozen, and its port still accepts connections
guests: [redis]
break: kill -STOP "$(systemctl show -P MainPID redis-server)"
proof: REDISCLI_AUTH=redis-test-password timeout 5 redis-cli get pantry | grep -q 'Plum jam'
want: buttons
says: ['[Rr]edis']
