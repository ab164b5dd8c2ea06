#!/bin/sh
# A small Rack application keeps a PID file as Rails does, and logs JSON in colours.
set -eu
useradd --system notes
mkdir -p /opt/notes/tmp/pids /var/lib/notes
echo 'Plum jam' > /var/lib/notes/notes.txt
cat > /opt/notes/settings.json <<'END'
{"store": "/var/lib/notes/notes.txt", "password": "Quince7Marmalade", "mail": "smtp://notes:Damson4Chutney@localhost"}
END
cat > /opt/notes/config.ru <<'END'
require 'json'
settings = JSON.load_file('settings.json')
log = lambda do |colour, level, message|
  warn "\e[#{colour}m#{{ time: Time.now.to_f, level:, message:, **settings }.to_json}\e[0m"
end
log.call(32, 'info', 'Starting')
begin
  notes = File.read(settings['store'])
rescue SystemCallError => error
  log.call(31, 'error', error.message)
  log.call(31, 'error', 'Giving up after errors')
  exit 1
end
run ->(_request) { [200, { 'content-type' => 'text/plain' }, [notes]] }
END
chown -R notes: /opt/notes /var/lib/notes
cat > /etc/systemd/system/notes.service <<'END'
[Unit]
Description=Notes
[Service]
User=notes
WorkingDirectory=/opt/notes
ExecStart=/usr/bin/rackup -E production -o 0.0.0.0 -p 3000 --pid /opt/notes/tmp/pids/server.pid
KillSignal=SIGINT
Restart=on-failure
[Install]
WantedBy=multi-user.target
END
systemctl enable --now notes
