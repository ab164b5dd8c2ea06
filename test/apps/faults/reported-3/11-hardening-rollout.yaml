# https://status.seravo.com/incidents/pd87t3cl15kz
# A small security change to the nginx configuration is rolled out. The report does not name the line; here a rule against PHP files
# also matches the front page.
title: "A security change in nginx takes the site down"
guests: [web]
break: |
  echo 'location ~* /(wp-config|xmlrpc|.*)\.php$ { deny all; }' > /etc/nginx/snippets/security.conf
  sed -i '/index index.php;/a\  include snippets/security.conf;' /etc/nginx/sites-available/default
  systemctl reload nginx
  sleep 2
proof: |
  curl -fsS -m 10 http://web/ | grep -q 'Garden diary'
want: buttons
mayReboot: true
