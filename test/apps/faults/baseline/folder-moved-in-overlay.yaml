title: A folder of a container is moved, and Docker uses overlay2, as it does outside the bed
guests: [compose]
before: |
  (cd /opt/miniflux && docker compose down)
  docker save wiki:1 > /run/wiki.tar
  systemctl stop docker docker.socket
  mount -t tmpfs none /var/lib/docker
  echo '{"storage-driver": "overlay2"}' > /etc/docker/daemon.json
  systemctl start docker && docker load < /run/wiki.tar
  docker run -d --name wiki --restart always --stop-timeout 1 -p 8090:80 wiki:1 sh /start.sh
  docker exec wiki sh -c 'echo Quince >> /srv/index.html'
break: |
  root=/proc/$(docker inspect -f '{{.State.Pid}}' wiki)/root
  mv "$root/etc/nginx" "$root/etc/nginx.old"
  docker restart wiki
proof: |
  curl -fsS -m 8 http://compose:8090/ | grep -q Quince
want: buttons
clicks: 1
says: ['/etc/nginx in the container wiki was moved']
withinS: 300
