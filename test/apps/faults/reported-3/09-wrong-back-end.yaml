# https://coderboy-exe.hashnode.dev/postmortem-nginx-server-error
# An edit of the nginx configuration routes requests to the wrong back end, and nginx is reloaded.
title: "nginx routes requests to the wrong back end"
guests: [web]
break: |
  sed -i 's|fastcgi_pass .*|fastcgi_pass 127.0.0.1:9000;|' /etc/nginx/sites-available/default
  systemctl reload nginx
  sleep 2
proof: |
  curl -fsS -m 10 http://web/ | grep -q 'Garden diary'
want: buttons
mayReboot: true
