title: The owner takes a Compose project down and up again
guests: [compose]
break: |
  cd /opt/miniflux
  docker compose down
  docker compose up -d
proof: curl -fsS -m 5 -u owner:owner-test-password http://compose:8080/v1/categories | grep -q Gardening
want: silent
untouched: [miniflux-miniflux-1, miniflux-db-1]
withinS: 240
