title: The Compose file gets a wrong password for the database
guests: [compose]
break: |
  cd /opt/miniflux
  sed -i 's/feeds-test-password/mistyped-test-password/' compose.yaml
  docker compose up -d
proof: curl -fsS -m 5 -u owner:owner-test-password http://compose:8080/v1/categories | grep -q Gardening
want: buttons
clicks: 1
neverSays: ['test-password']
untouched: [miniflux-db-1]
