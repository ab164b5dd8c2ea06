# https://github.com/Git-Romer/pokecollector/issues/218
# The owner updates the Compose project to a new major version of PostgreSQL without the migration. The new image refuses the old
# data.
title: "A new major version of PostgreSQL refuses the data"
guests: [compose]
break: |
  docker create --name next postgres:17 postgres
  cat > /tmp/postgres <<'END'
  #!/bin/sh
  echo 'FATAL:  database files are incompatible with server' >&2
  echo 'DETAIL:  The data directory was initialized by PostgreSQL version 17, which is not compatible with this version 18.0.' >&2
  exit 1
  END
  chmod 755 /tmp/postgres
  docker cp /tmp/postgres next:/usr/lib/postgresql/17/bin/postgres
  docker commit next postgres:18
  docker rm next
  cd /opt/miniflux
  sed -i 's/postgres:17/postgres:18/' compose.yaml
  docker compose up -d
proof: |
  curl -fsS -m 5 -u owner:owner-test-password http://compose:8080/v1/categories | grep -q Gardening
want: buttons
mayReboot: true
