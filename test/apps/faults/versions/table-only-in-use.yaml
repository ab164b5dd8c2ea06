title: The new image crashes and migrates nothing, in a PostgreSQL whose rows move and whose index calls functions of its owner
guests: [compose]
before: |
  docker exec -i miniflux-db-1 psql -v ON_ERROR_STOP=1 -U miniflux postgres <<'END'
  CREATE ROLE reader;
  GRANT CREATE ON SCHEMA public TO reader;
  SET ROLE reader;
  CREATE FUNCTION own() RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN ASSERT current_user = 'reader'; RETURN 1; END $$;
  CREATE FUNCTION shift(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1 + public.own()';
  CREATE TABLE "reader's marks" (id int PRIMARY KEY, seen timestamptz);
  INSERT INTO "reader's marks" SELECT generate_series(1, 50), now();
  CREATE INDEX ON "reader's marks" (shift(id));
  CREATE OR REPLACE FUNCTION shift(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1 + own()';
  END
break: |
  cd /opt/miniflux
  docker exec -i miniflux-db-1 psql -v ON_ERROR_STOP=1 -U miniflux postgres <<'END'
  SET ROLE reader;
  UPDATE "reader's marks" SET seen = now() WHERE id <= 20;
  END
  docker create --name next miniflux:2 miniflux
  printf '#!/bin/sh\necho "unknown setting LISTEN_ADDR" >&2\nexit 1\n' > /tmp/miniflux && chmod 755 /tmp/miniflux
  docker cp /tmp/miniflux next:/usr/bin/miniflux
  docker commit -c 'LABEL org.opencontainers.image.version=2.3.0' next miniflux:2
  docker rm next
  docker compose up -d
proof: curl -fsS -m 8 -u owner:owner-test-password http://compose:8080/v1/categories | grep -q Gardening
want: buttons
neverSays: ['cannot tell what the update', 'migrated']
