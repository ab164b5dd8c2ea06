redis:
  unit: redis-server
  port: 6379
  data: [/var/lib/redis]
  proof: |
    REDISCLI_AUTH=redis-test-password timeout 5 redis-cli -h redis get pantry | grep -q 'Plum jam'
