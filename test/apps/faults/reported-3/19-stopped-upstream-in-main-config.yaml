# https://github.com/Couchers-org/couchers/pull/8373
# nginx.conf names an upstream whose name only resolves while it runs. That back end and its site are taken out for maintenance, and
# nginx fails to start for the page that should remain.
title: "An unused upstream keeps nginx from starting"
guests: [frontdoor]
before: |
  echo '127.0.0.1 envoy' >> /etc/hosts
  sed -i '/^http {/a\  upstream envoy_backend { server envoy:81; }' /etc/nginx/nginx.conf
  echo 'server { listen 8888; location / { proxy_pass http://envoy_backend; } }' > /data/nginx/api.conf
  systemctl restart nginx
break: |
  grep -v ' envoy$' /etc/hosts > /tmp/hosts && cat /tmp/hosts > /etc/hosts
  rm /data/nginx/api.conf
  systemctl restart nginx || true
proof: |
  curl -fsSk -m 8 --connect-to ::frontdoor https://start.home.arpa/ | grep -q 'Welcome home'
want: buttons
mayReboot: true
