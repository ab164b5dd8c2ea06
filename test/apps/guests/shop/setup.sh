#!/bin/sh
# needs: db
# A small Rack application shares MariaDB with WordPress, over one connection that it keeps.
set -eu
mkdir -p /opt/shop
cat > /opt/shop/config.ru <<'END'
require 'mysql2'
require 'rack'
database = Mysql2::Client.new(host: 'db', database: 'shop', username: 'shop',
                              password: 'shop-test-password', reconnect: true)
use Rack::Lock
run ->(_request) { [200, {}, database.query('SELECT name FROM products').map { _1['name'] }] }
END
cat > /etc/systemd/system/shop.service <<'END'
[Unit]
Description=Shop
[Service]
User=www-data
WorkingDirectory=/opt/shop
ExecStart=/usr/bin/rackup -E production -o 0.0.0.0 -p 3000
KillSignal=SIGINT
Restart=on-failure
RestartSec=5
[Install]
WantedBy=multi-user.target
END
systemctl enable --now shop
curl -fsS --retry 30 --retry-delay 1 --retry-all-errors http://shop:3000/
