title: The new program converts its rows in the MariaDB of another guest and then crashes, so no way back of its own guest helps
guests: [shop]
break:
  - snapshot: good
  - waitS: 20
  - run: |
      cat > /opt/shop/config.ru <<'END'
      require 'mysql2'
      database = Mysql2::Client.new(host: 'db', database: 'shop', username: 'shop', password: 'shop-test-password')
      database.query('UPDATE products SET name = HEX(name) WHERE name LIKE "% %"')
      require 'sequel'
      END
      systemctl restart shop || true
proof: curl -fsS -m 8 http://shop:3000/ | grep -q 'Plum jam'
want: told
says: ['shop\.products in \d+ db']
neverSays: ['press "(Revert|Roll back|Go back)', 'last resort']
