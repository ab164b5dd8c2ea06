#!/bin/sh
# The services orders and stock need each other: the page of each shows the data of the other.
set -eu
mkdir -p /opt/warehouse
cat > /opt/warehouse/config.ru <<'END'
require 'net/http'
require 'rack'
require 'webrick'
WEBrick::Config::HTTP[:RequestTimeout] = 600
other = Net::HTTP.new('127.0.0.1', ENV['OTHER_PORT'])
other.read_timeout = 5
other.keep_alive_timeout = 600
map('/data') { run ->(_request) { [200, {}, [ENV['DATA']]] } }
map '/' do
  use Rack::Lock
  run do |_request|
    other.start unless other.started?
    [200, {}, [other.get('/data').body]]
  end
end
END
# Starts the service $1 on port $2, which needs port $3 and holds the data $4.
start_service() {
  cat > "/etc/systemd/system/$1.service" <<END
[Service]
User=www-data
WorkingDirectory=/opt/warehouse
Environment=OTHER_PORT=$3 "DATA=$4"
ExecStart=/usr/bin/rackup -E production -o 0.0.0.0 -p $2
KillSignal=SIGINT
[Install]
WantedBy=multi-user.target
END
  systemctl enable --now "$1"
}
start_service orders 8001 8002 'Three jars'
start_service stock 8002 8001 'Plum jam'
curl -fsS --retry 30 --retry-delay 1 --retry-all-errors http://warehouse:8001/
