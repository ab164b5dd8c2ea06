title: A library in a container is cut; what its entrypoint and its application have written there stays
guests: [cache]
before: |
  cd /opt/cache
  sed -i "s|command: .*|command: sh -c 'echo \$\$RANDOM > /started; true > /bin/redis-cli; exec redis-server --dir /bin --requirepass redis-test-password'|" compose.yaml
  docker compose up -d
  export REDISCLI_AUTH=redis-test-password
  timeout 60 sh -c 'until redis-cli -h cache -p 6380 set pantry "Plum jam" | grep -qx OK; do sleep 1; done'
  redis-cli -h cache -p 6380 save
break: |
  file=/proc/$(docker inspect -f '{{.State.Pid}}' cache-redis-1)/root/lib/x86_64-linux-gnu/liblzf.so.1
  head -c 500 "$file" > "$file.new" && mv "$file.new" "$file"
  docker restart cache-redis-1
proof: |
  REDISCLI_AUTH=redis-test-password timeout 5 redis-cli -h cache -p 6380 get pantry | grep -q 'Plum jam'
want: buttons
clicks: 1
says: ['liblzf\.so\.1 in the container cache-redis-1']
neverSays: ['redis-cli', '/started']
withinS: 300
