title: The new image renames the database and then crashes, so the former one begins empty
guests: [compose]
before: |
  cat > /root/build <<'END'
  docker create --name next wiki:1 sh
  printf '%s\nexec httpd -f -p 80 -h /data\n' "$2" > /tmp/run.sh
  docker cp /tmp/run.sh next:/run.sh
  docker commit -c "LABEL org.opencontainers.image.version=$1" next diary:latest
  docker rm next
  END
  sh /root/build 1.0 '[ -e /data/library.db ] || echo empty > /data/library.db; echo Diary > /data/index.html'
  mkdir /opt/diary && cd /opt/diary
  cat > compose.yaml <<'END'
  services:
    diary:
      image: diary:latest
      command: sh /run.sh
      restart: unless-stopped
      ports: ['8090:80']
      volumes: ['data:/data']
  volumes:
    data:
  END
  docker compose up -d
  sleep 2
  seq -f 'Plum jam %g' 5000 > /var/lib/docker/volumes/diary_data/_data/library.db
break:
  - snapshot: good
  - waitS: 60
  - run: |
      sh /root/build 2.0 '[ ! -e /data/library.db ] || busybox mv /data/library.db /data/library.db.old; echo "error: cannot load the index" >&2; exit 1'
      cd /opt/diary && docker compose up -d
proof: curl -fsS -m 8 http://compose:8090/library.db | grep -c 'Plum jam' | grep -qx 5000
want: buttons
mayReboot: true
