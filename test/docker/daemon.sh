#!/bin/sh
# Runs Docker until the input ends. Start it in network, mount and process namespaces that it may change.
# $1 is the folder for its state, $2 that of its programs, and the archive $3 becomes the image $4.
set -eu
mkdir -p "$1/.docker/cli-plugins"
cd "$1"
export HOME="$1" PATH=/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin
for folder in /run /usr/local/sbin; do mount -t tmpfs none $folder; done
ln -s "$2"/* /usr/local/sbin/
ln -sf "$2/docker-compose" .docker/cli-plugins/
ip link set lo up
# Some kernels have only the older interface of the firewall.
iptables -t nat -N PROBE 2>/dev/null || ln -s /usr/sbin/iptables-legacy /usr/local/sbin/iptables
echo "{\"deprecated-key-path\":\"$1/key.json\"}" >daemon.json
dockerd --version | grep -q ' 20[.]' || echo '{}' >daemon.json
dockerd --config-file daemon.json --data-root "$1/docker" >dockerd.log 2>&1 &
tries=0
until [ -S /run/docker.sock ] && docker info >/dev/null 2>&1; do
  [ $((tries += 1)) -lt 300 ] || { tail dockerd.log >&2; exit 1; }
  sleep 0.1
done
docker image inspect "$4" >/dev/null 2>&1 ||
  docker import -c 'ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin' "$3" "$4" >/dev/null
echo up
read -r _ || true
docker ps -aq | xargs -r docker rm -f >/dev/null
kill $!
wait
