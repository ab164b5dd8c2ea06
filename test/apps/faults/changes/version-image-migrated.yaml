# The new image works once the old image has refused its data, so the proof shows that the new image is back.
title: The former image refuses migrated data, beside another application
guests: [compose]
before: |
  cat > /root/build <<'END'
  docker create --name next wiki:1 sh
  printf '%s\nexec httpd -f -p 80 -h /srv\n' "$2" > /tmp/run.sh
  docker cp /tmp/run.sh next:/run.sh
  docker commit -c "LABEL org.opencontainers.image.version=$1" next diary:latest
  docker rm next
  END
  sh /root/build 1.0 '[ ! -e /data/migrated ] || { : > /data/refused; echo "error: the data is too new" >&2; exit 1; }'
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
break: |
  sh /root/build 2.0 ': > /data/migrated; [ -e /data/refused ] || { echo "error: cannot load the index" >&2; exit 1; }'
  cd /opt/diary && docker compose up -d
proof: curl -fsS -m 5 http://compose:8090/ | grep -q 'Family wiki'
want: buttons
clicks: 1
untouched: [miniflux-db-1, miniflux-miniflux-1]
