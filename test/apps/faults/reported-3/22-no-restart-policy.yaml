# https://github.com/AlphaNecron/Void/issues/23
# The database container has no restart policy, and its process crashes.
title: "PostgreSQL crashes and has no restart policy"
guests: [compose]
before: |
  cd /opt/miniflux
  sed -i '/^  db:/,${/restart:/d}' compose.yaml
  docker compose up -d
break: |
  kill -KILL "$(docker inspect -f '{{.State.Pid}}' miniflux-db-1)"
  sleep 2
proof: |
  curl -fsS -m 5 -u owner:owner-test-password http://compose:8080/v1/categories | grep -q Gardening
want: buttons
mayReboot: true
