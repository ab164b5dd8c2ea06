#!/bin/sh
# Miniflux and its PostgreSQL, which publishes no port, are one Compose project.
set -eu
# The root of a guest is an overlay, on which Docker cannot stack another.
mkdir -p /etc/docker
echo '{"storage-driver": "vfs"}' > /etc/docker/daemon.json
systemctl reset-failed
systemctl restart docker

# Makes the image $1 from the unpacked package $2, a shell, and the libraries of the programs in $3.
make_image() {
  root=/opt/programs/$2
  mkdir -p "$root/bin" "$root/etc"
  install -d -m 1777 "$root/tmp" "$root/var/run/postgresql"
  cp /usr/bin/busybox "$root/bin/"
  for name in sh cat sleep httpd; do ln -s busybox "$root/bin/$name"; done
  ldd /usr/bin/busybox "$root/$3"/* | grep -o '/[^ ]* (' | cut -d' ' -f1 | sort -u |
    xargs cp -L --parents -t "$root"
  printf 'root:x:0:0::/:\npostgres:x:999:999::/:\nnobody:x:65534:65534::/:\n' > "$root/etc/passwd"
  printf 'root:x:0:\npostgres:x:999:\nnogroup:x:65534:\n' > "$root/etc/group"
  tar -C "$root" -c . | docker import -c "ENV PATH=/$3:/bin" - "$1"
}
cp -a --parents /usr/share/zoneinfo /opt/programs/postgresql-17
install -d -o 999 -g 999 -m 700 /opt/programs/postgresql-17/var/lib/postgresql/data
make_image postgres:17 postgresql-17 usr/lib/postgresql/17/bin
make_image miniflux:2 miniflux usr/bin

# The image wiki holds a web server and its application, as many popular images do.
cd /opt/programs/nginx
mkdir -p etc/nginx var/lib/nginx var/log/nginx run srv
echo 'Family wiki' > srv/index.html
cat > etc/nginx/nginx.conf <<'END'
daemon off;
error_log stderr;
events {}
http { server { listen 80; location / { proxy_pass http://127.0.0.1:3000; } } }
END
printf 'httpd -f -p 127.0.0.1:3000 -h /srv &\necho $! > /run/wiki.pid\nexec nginx\n' > start.sh
make_image wiki:1 nginx usr/sbin

mkdir -p /opt/miniflux
cd /opt/miniflux
rm -r /opt/programs
cat > compose.yaml <<'END'
services:
  miniflux:
    image: miniflux:2
    command: miniflux
    user: nobody
    restart: unless-stopped
    depends_on: [db]
    ports: ['8080:8080']
    environment:
      DATABASE_URL: postgres://miniflux:feeds-test-password@db/postgres?sslmode=disable
      LISTEN_ADDR: 0.0.0.0:8080
      RUN_MIGRATIONS: 1
      CREATE_ADMIN: 1
      ADMIN_USERNAME: owner
      ADMIN_PASSWORD: owner-test-password
  db:
    image: postgres:17
    command: postgres -c listen_addresses=* -c jit=off
    user: postgres
    restart: unless-stopped
    stop_signal: SIGINT
    volumes: ['db:/var/lib/postgresql/data']
    environment:
      PGDATA: /var/lib/postgresql/data
      POSTGRES_USER: miniflux
volumes:
  db:
END
docker compose run --rm -T db sh -ec '
  echo feeds-test-password > /tmp/password
  initdb --no-sync -E UTF8 -U miniflux --pwfile /tmp/password
  echo "host all all all scram-sha-256" >> "$PGDATA/pg_hba.conf"' < /dev/null
docker compose up -d
curl -fsS --retry 60 --retry-delay 1 --retry-all-errors -u owner:owner-test-password \
  --json '{"title": "Gardening"}' http://compose:8080/v1/categories
