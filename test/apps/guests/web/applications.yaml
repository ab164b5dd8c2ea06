wordpress:
  unit: php8.4-fpm
  port: 80
  data: [/var/lib/wordpress/wp-content/uploads]
  proof: |
    curl -fsS -m 10 http://web/ | grep -q 'Garden diary'
