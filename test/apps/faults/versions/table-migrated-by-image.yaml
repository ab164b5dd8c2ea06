title: The new image renames a column in PostgreSQL and then crashes, and the former one would pass its health page
guests: [compose]
break:
  - snapshot: good
  - waitS: 20
  - run: |
      docker create --name next miniflux:2 miniflux
      printf '#!/bin/sh\necho "migration 131 has failed" >&2\nexit 1\n' > /tmp/miniflux && chmod 755 /tmp/miniflux
      docker cp /tmp/miniflux next:/usr/bin/miniflux
      docker commit -c 'LABEL org.opencontainers.image.version=2.3.0' next miniflux:2
      docker rm next
      cd /opt/miniflux && docker compose up -d
      docker compose exec -T db psql -U miniflux postgres -c 'ALTER TABLE categories RENAME title TO name'
proof: curl -fsS -m 8 -u owner:owner-test-password http://compose:8080/v1/categories | grep -q Gardening
want: buttons
mayReboot: true
