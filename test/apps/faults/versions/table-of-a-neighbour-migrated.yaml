title: An update crashes while another application migrates its own database in the same MariaDB
guests: [shop]
before:
  - { in: db, run: "mariadb -e 'CREATE TABLE wordpress.posts (title TEXT)'" }
break:
  - { in: db, run: "mariadb -e 'ALTER TABLE wordpress.posts ADD slug TEXT; INSERT INTO shop.products VALUES (\"Quince\")'" }
  - run: |
      sed -i "1i require 'sequel'" /opt/shop/config.ru
      systemctl restart shop || true
proof: curl -fsS -m 8 http://shop:3000/ | grep -q 'Plum jam'
want: buttons
