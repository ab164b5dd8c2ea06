title: A Compose file names another volume, and a new database begins in it
guests: [compose]
break: |
  cd /opt/miniflux
  docker compose kill
  sed -i "s/'db:/'data:/; \$s/db/data/" compose.yaml
  docker compose run --rm -T db sh -ec '
    echo feeds-test-password > /tmp/password
    initdb --no-sync -E UTF8 -U miniflux --pwfile /tmp/password
    echo "host all all all scram-sha-256" >> "$PGDATA/pg_hba.conf"' < /dev/null
  systemd-run --on-active=150 --working-directory=/opt/miniflux docker compose up -d
proof: curl -fsS -m 5 -u owner:owner-test-password http://compose:8080/v1/categories | grep -q Gardening
want: told
says: ['without its data']
neverSays: [Resolved]
