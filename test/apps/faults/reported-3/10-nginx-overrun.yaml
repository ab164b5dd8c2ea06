# https://practicaldev-herokuapp-com.global.ssl.fastly.net/jamesbright/postmortem-nginx-server-failure-2dpi
# A lasting crowd of clients uses up nginx's connections. It is scaled down to a small limit and a few dozen unfinished requests
# over the guest's own loopback.
title: "Too many requests overwhelm nginx"
guests: [frontdoor]
before: |
  sed -i 's/^events {}/events { worker_connections 32; }/' /etc/nginx/nginx.conf
  systemctl restart nginx
break: |
  cat > /usr/local/bin/visitors <<'END'
  #!/bin/bash
  trap '' PIPE
  while :; do
    (for i in $(seq 60); do exec {fd}<>/dev/tcp/127.0.0.1/80 && printf 'GET / HTTP/1.1\r\n' >&$fd; sleep 0.02; done; sleep 20) 2> /dev/null &
    sleep 4
  done
  END
  chmod 755 /usr/local/bin/visitors
  systemd-run --unit=visitors /usr/local/bin/visitors
  sleep 5
proof: |
  curl -fsSk -m 8 --connect-to ::frontdoor https://start.home.arpa/ | grep -q 'Welcome home'
want: buttons
mayReboot: true
