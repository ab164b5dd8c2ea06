# https://github.com/docker-library/postgres/issues/248
# PostgreSQL keeps restarting after a full disk, although space was freed. Only the aftermath is staged, as an empty lock file; the
# excerpt had no log.
title: "PostgreSQL keeps restarting after the disk was full"
guests: [compose]
break: |
  docker kill miniflux-db-1
  : > /var/lib/docker/volumes/miniflux_db/_data/postmaster.pid
  docker start miniflux-db-1
proof: |
  curl -fsS -m 5 -u owner:owner-test-password http://compose:8080/v1/categories | grep -q Gardening
want: buttons
mayReboot: true
