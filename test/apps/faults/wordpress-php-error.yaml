title: An old plugin of WordPress calls a function that PHP has dropped
guests: [web]
break: |
  mkdir -p /var/lib/wordpress/wp-content/mu-plugins
  echo "<?php create_function('', '');" > /var/lib/wordpress/wp-content/mu-plugins/gallery.php
proof: curl -fsS -m 10 http://web/ | grep -q 'Garden diary'
want: told
says: ['create_function', 'gallery\.php']
untouched: [db/mariadb.service]
