mariadb:
  unit: mariadb
  port: 3306
  data: [/var/lib/mysql]
  guests: [shop]
  proof: curl -fsS -m 8 http://shop:3000/ | grep -q 'Plum jam'
