title: A WordPress plugin moves its entries from an option into a table, and ends in a fatal error
guests:
- web
- db
before: |
  mkdir -p /var/lib/wordpress/wp-content/plugins/seed-list
  cat > /var/lib/wordpress/wp-content/plugins/seed-list/seed-list.php <<'END'
  <?php
  /* Plugin Name: Seed list
     Version: 3.4.1 */
  add_action('wp_footer', function () { echo '<p>Seeds: ' . esc_html(implode(', ', get_option('seed_list', []))) . '</p>'; });
  END
  chown -R www-data: /var/lib/wordpress/wp-content/plugins/seed-list
  [ -e /usr/share/wordpress/wp-load.php ]
  php <<'END'
  <?php
  $_SERVER['HTTP_HOST'] = 'web';
  require '/usr/share/wordpress/wp-load.php';
  update_option('seed_list', ['Runner beans', 'Black radish']);
  update_option('active_plugins', ['seed-list/seed-list.php']);
  END
break:
- snapshot: good
  in: web
- snapshot: good
  in: db
- waitS: 30
- in: web
  run: |
    mkdir -p /tmp/rel
    cat > /tmp/rel/seed-list.php <<'END'
    <?php
    /* Plugin Name: Seed list
       Version: 4.0.0 */
    global $wpdb;
    if ($seeds = get_option('seed_list')) {
      $wpdb->query("CREATE TABLE IF NOT EXISTS {$wpdb->prefix}seeds (id INT AUTO_INCREMENT PRIMARY KEY, name TEXT)");
      foreach ($seeds as $name) $wpdb->insert("{$wpdb->prefix}seeds", ['name' => $name]);
      delete_option('seed_list');
      update_option('seed_list_db_version', 4);
    }
    require __DIR__ . '/vendor/autoload.php';
    SeedList\Plugin::boot();
    END
    mkdir -p /tmp/rel
    cat > /tmp/rel/readme.txt <<'END'
    Stable tag: 4.0.0
    END
    tar -C /tmp/rel -czf /tmp/seed-list.4.0.0.tgz .
    rm -r /tmp/rel
    rm -r /var/lib/wordpress/wp-content/plugins/seed-list
    mkdir /var/lib/wordpress/wp-content/plugins/seed-list
    tar -C /var/lib/wordpress/wp-content/plugins/seed-list -xf /tmp/seed-list.4.0.0.tgz
    chown -R www-data: /var/lib/wordpress/wp-content/plugins/seed-list
    sleep 3
    curl -s -o /dev/null http://web/
proof: |
  page=$(curl -fsS -m 15 http://web/)
  grep -q "Runner beans" <<< "$page"
  grep -q "Garden diary" <<< "$page"
want: told
says: ['wp_seeds in \d+ db']
neverSays: ['press "(Revert|Roll back|Go back|Set )']
