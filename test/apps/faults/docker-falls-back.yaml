title: After a typo, a Docker container starts with its default configuration
guests: [compose]
before: |
  mkdir -p /opt/notes/config && cd /opt/notes
  echo 'daemon off; events {} http { server { listen 80; return 200 Plums; } }' > config/site.conf
  cat > compose.yaml <<'END'
  services:
    notes:
      image: wiki:1
      command: sh -c 'nginx -c /config/site.conf || sh /start.sh'
      restart: unless-stopped
      ports: ['8095:80']
      volumes: ['./config:/config']
  END
  docker compose up -d
break: |
  cd /opt/notes && sed -i s/listen/lisen/ config/site.conf && docker compose restart -t 1
proof: curl -fsS -m 5 http://compose:8095/ | grep -q Plums
want: buttons
says: ['site\.conf']
