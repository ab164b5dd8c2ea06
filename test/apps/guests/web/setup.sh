#!/bin/sh
# needs: db
# WordPress runs behind nginx and php-fpm.
set -eu
cat > /etc/wordpress/config-default.php <<'END'
<?php
define('DB_HOST', 'db');
define('DB_NAME', 'wordpress');
define('DB_USER', 'wordpress');
define('DB_PASSWORD', 'blog-test-password');
define('WP_CONTENT_DIR', '/var/lib/wordpress/wp-content');
define('WP_HOME', 'http://' . $_SERVER['HTTP_HOST']);
define('WP_SITEURL', WP_HOME);
define('WP_HTTP_BLOCK_EXTERNAL', true);
define('AUTOMATIC_UPDATER_DISABLED', true);
define('DISABLE_WP_CRON', true);
END
cat > /etc/nginx/sites-available/default <<'END'
server {
  listen 80 default_server;
  root /usr/share/wordpress;
  index index.php;
  location /wp-content/ { root /var/lib/wordpress; }
  location / { try_files $uri $uri/ /index.php?$args; }
  location ~ \.php$ {
    include snippets/fastcgi-php.conf;
    fastcgi_pass unix:/run/php/php8.4-fpm.sock;
  }
}
END
systemctl restart php8.4-fpm nginx

curl -fsS -o /dev/null 'http://web/wp-admin/install.php?step=2' \
  -d 'weblog_title=Garden diary&user_name=owner&admin_email=owner@example.com&blog_public=0' \
  -d 'admin_password=owner-test-password&admin_password2=owner-test-password'
