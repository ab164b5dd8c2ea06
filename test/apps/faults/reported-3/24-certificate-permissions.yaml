# https://github.com/sameersbn/docker-postgresql/issues/93
# PostgreSQL uses TLS. At a restart of the container its certificate files get permissions that shut it out, as the report's start
# script set them.
title: "PostgreSQL may not read its certificate after a restart"
guests: [compose]
before: |
  cd /var/lib/docker/volumes/miniflux_db/_data
  openssl req -x509 -newkey rsa:2048 -nodes -days 3650 -subj /CN=db -keyout server.key -out server.crt
  chown 999:999 server.key server.crt
  echo 'ssl = on' >> postgresql.conf
  docker restart miniflux-db-1
break: |
  cd /var/lib/docker/volumes/miniflux_db/_data
  chown root:root server.key server.crt
  chmod 600 server.key server.crt
  docker restart miniflux-db-1
proof: |
  curl -fsS -m 5 -u owner:owner-test-password http://compose:8080/v1/categories | grep -q Gardening
want: buttons
mayReboot: true
