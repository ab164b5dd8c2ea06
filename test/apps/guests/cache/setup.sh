#!/bin/sh
# Redis runs in Docker on another port, and gets its password as an argument, as most Compose files give it.
set -eu
# The root of a guest is an overlay, on which Docker cannot stack another.
mkdir -p /etc/docker
echo '{"storage-driver": "vfs"}' > /etc/docker/daemon.json
systemctl reset-failed
systemctl restart docker

root=$(mktemp -d)
mkdir -p "$root/bin" "$root/data"
cp /usr/bin/busybox /usr/bin/redis-cli "$root/bin/"
# Debian's server is this program under another name.
cp /usr/bin/redis-check-rdb "$root/bin/redis-server"
ldd "$root"/bin/* | grep -o '/[^ ]* (' | cut -d' ' -f1 | sort -u | xargs cp -L --parents -t "$root"
for name in sh cat timeout; do ln -s busybox "$root/bin/$name"; done
tar -C "$root" -c . | docker import -c 'ENV PATH=/bin' -c 'WORKDIR /data' - redis:8
rm -r "$root"

mkdir -p /opt/cache
cd /opt/cache
cat > compose.yaml <<'END'
services:
  redis:
    image: redis:8
    command: redis-server --requirepass redis-test-password
    restart: unless-stopped
    ports: ['6380:6379']
    volumes: ['data:/data']
volumes:
  data:
END
docker compose up -d
export REDISCLI_AUTH=redis-test-password
timeout 60 sh -c 'until redis-cli -h cache -p 6380 set pantry "Plum jam" | grep -qx OK; do sleep 1; done'
redis-cli -h cache -p 6380 save
