title: A new tag splits the store in a bind mount and then crashes
guests: [compose]
before: |
  cat > /root/build <<'END'
  docker create --name next wiki:1 sh
  printf '%s\nexec httpd -f -p 80 -h /data\n' "$2" > /tmp/run.sh
  docker cp /tmp/run.sh next:/run.sh
  docker commit next "diary:$1"
  docker rm next
  END
  sh /root/build 1.0 'echo Diary > /data/index.html'
  mkdir -p /opt/diary/store && cd /opt/diary
  seq -f 'Plum jam %g' 500 > store/journal
  cat > compose.yaml <<'END'
  services:
    diary:
      image: diary:1.0
      command: sh /run.sh
      restart: unless-stopped
      stop_grace_period: 1s
      ports: ['8090:80']
      volumes: ['./store:/data']
  END
  docker compose up -d
break:
  - snapshot: good
  - waitS: 60
  - run: |
      sh /root/build 2.0 'cd /data; [ -e archive ] || { busybox head -n 100 journal > archive; busybox sed -i 1,100d journal; }; echo "error: cannot load the index" >&2; exit 1'
      cd /opt/diary && sed -i s/diary:1.0/diary:2.0/ compose.yaml && docker compose up -d
proof: curl -fsS -m 8 http://compose:8090/journal | grep -c 'Plum jam' | grep -qx 500
want: buttons
mayReboot: true
