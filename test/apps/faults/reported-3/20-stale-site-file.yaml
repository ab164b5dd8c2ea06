# https://github.com/domcloud/domcloud/issues/73
# The deletion of another site leaves a fragment of its file, with listen outside a server block. The next deployment restarts
# nginx.
title: "A half-deleted site breaks nginx"
guests: [frontdoor]
before: |
  printf 'server {\nlisten 8080;\nreturn 200 "Old site";\n}\n' > /data/nginx/oldsite.conf
  systemctl restart nginx
break: |
  sed -i -e 1d -e '$d' /data/nginx/oldsite.conf
  systemctl restart nginx || true
proof: |
  curl -fsSk -m 8 --connect-to ::frontdoor https://start.home.arpa/ | grep -q 'Welcome home'
want: buttons
mayReboot: true
