# https://github.com/docker-library/postgres/issues/1207
# The container is killed right after its start. The damage that the report met by chance is put in by hand: the checkpoint record
# in the log is invalid.
title: "PostgreSQL is corrupt after being killed at its start"
guests: [compose]
break: |
  docker restart miniflux-db-1
  docker kill miniflux-db-1
  for f in /var/lib/docker/volumes/miniflux_db/_data/pg_wal/0*; do dd if=/dev/zero of="$f" bs=1M count=16 conv=notrunc status=none; done
  docker start miniflux-db-1
proof: |
  curl -fsS -m 5 -u owner:owner-test-password http://compose:8080/v1/categories | grep -q Gardening
want: buttons
mayReboot: true
