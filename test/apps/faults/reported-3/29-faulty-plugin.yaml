# https://www.acookiebeforedinner.com/i-broke-my-wordpressblog/
# The owner installs and activates a plugin that makes every page wait for minutes.
title: "A new plugin keeps WordPress from loading"
guests: [web]
break:
  - run: |
      mkdir -p /var/lib/wordpress/wp-content/plugins/share-counts
      cat > /var/lib/wordpress/wp-content/plugins/share-counts/share-counts.php <<'END'
      <?php
      /* Plugin Name: Share Counts */
      add_action('init', function () { for ($try = 0; $try < 60 && !get_option('share_counts'); $try++) sleep(2); });
      END
  - in: db
    run: |
      mariadb wordpress <<'END'
      UPDATE wp_options SET option_value = 'a:1:{i:0;s:29:"share-counts/share-counts.php";}' WHERE option_name = 'active_plugins';
      END
proof: |
  curl -fsS -m 10 http://web/ | grep -q 'Garden diary'
want: buttons
mayReboot: true
