title: The owner stops publishing the port of a container
guests: [compose]
break: |
  cd /opt/miniflux
  sed -i "/ports: \['8080:8080'\]/d" compose.yaml
  docker compose up -d
  touch /root/edited
proof: |
  docker ps | grep -q miniflux-miniflux-1
  [ ! -e /root/edited ] || ! ss -ltn | grep -q :8080
want: meant
firstSays: ['Did you mean this\?']
