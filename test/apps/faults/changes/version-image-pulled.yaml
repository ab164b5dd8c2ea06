title: The tag of Miniflux gets a broken image
guests: [compose]
break: |
  docker create --name next miniflux:2 miniflux
  printf '#!/bin/sh\necho "unknown setting LISTEN_ADDR" >&2\nexit 1\n' > /tmp/miniflux && chmod 755 /tmp/miniflux
  docker cp /tmp/miniflux next:/usr/bin/miniflux
  docker commit -c 'LABEL org.opencontainers.image.version=2.3.0' next miniflux:2
  docker rm next
  cd /opt/miniflux && docker compose up -d
proof: curl -fsS -m 5 -u owner:owner-test-password http://compose:8080/v1/categories | grep -q Gardening
want: buttons
untouched: [miniflux-db-1]
