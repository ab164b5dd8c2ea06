title: The owner deletes a Compose project on purpose
guests: [compose]
break: |
  cd /opt/miniflux && docker compose down -v
  cd / && rm -r /opt/miniflux
proof: curl -fsS -m 5 -u owner:owner-test-password http://compose:8080/v1/categories | grep -q Gardening
want: left-off
firstSays: ['Miniflux.*has been removed', 'I removed it']
withinS: 240
