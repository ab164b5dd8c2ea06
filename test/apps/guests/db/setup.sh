#!/bin/sh
# MariaDB holds the tables of the guests web and shop.
set -eu
cat > /etc/mysql/mariadb.conf.d/60-local.cnf <<'END'
[mysqld]
bind-address = 0.0.0.0
max_connections = 30
innodb_buffer_pool_size = 32M
innodb_log_file_size = 8M
END
systemctl restart mariadb
mariadb <<'END'
CREATE DATABASE wordpress;
GRANT ALL ON wordpress.* TO wordpress@'%' IDENTIFIED BY 'blog-test-password';
CREATE DATABASE shop;
GRANT ALL ON shop.* TO shop@'%' IDENTIFIED BY 'shop-test-password';
CREATE TABLE shop.products (name TEXT);
INSERT INTO shop.products VALUES ('Plum jam');
END
