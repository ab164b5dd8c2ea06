# https://github.com/vegasbrianc/prometheus/issues/73
# The image's tag moves to a new major version, which does not accept the project's old arguments. Redis in Docker stands in for
# Prometheus.
title: "A container keeps restarting after a new major release"
guests: [cache]
break: |
  docker create --name next redis:8 redis-server
  printf '#!/bin/sh\necho "Error parsing commandline arguments: unknown flag $1" >&2\nexit 1\n' > /tmp/redis-server
  chmod 755 /tmp/redis-server
  docker cp /tmp/redis-server next:/bin/redis-server
  docker commit -c 'LABEL org.opencontainers.image.version=9.0.0' next redis:8
  docker rm next
  cd /opt/cache && docker compose up -d
proof: |
  REDISCLI_AUTH=redis-test-password timeout 5 redis-cli -h cache -p 6380 get pantry | grep -q 'Plum jam'
want: buttons
mayReboot: true
