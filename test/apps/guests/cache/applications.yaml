redis-in-docker:
  container: cache-redis-1
  port: 6380
  data: [/data]
  proof: |
    REDISCLI_AUTH=redis-test-password timeout 5 redis-cli -h cache -p 6380 get pantry | grep -q 'Plum jam'
