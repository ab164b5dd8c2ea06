# https://github.com/shepherdjerred/homelab/issues/70
# nginx resolves its upstreams when it starts. It restarts while the name of another service, which is not up yet, does not resolve;
# the name returns afterwards.
title: "nginx starts before its upstream and stays down"
guests: [frontdoor]
before: |
  echo '127.0.0.1 media' >> /etc/hosts
  echo 'server { listen 8096; location / { proxy_pass http://media:81; } }' > /data/nginx/2.conf
  systemctl restart nginx
break: |
  grep -v ' media$' /etc/hosts > /tmp/hosts && cat /tmp/hosts > /etc/hosts
  systemctl restart nginx || true
  echo '127.0.0.1 media' >> /etc/hosts
proof: |
  curl -fsSk -m 8 --connect-to ::frontdoor https://start.home.arpa/ | grep -q 'Welcome home'
want: buttons
mayReboot: true
