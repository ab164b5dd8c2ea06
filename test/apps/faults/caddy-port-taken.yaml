title: Another service has taken the port of Caddy
guests: [caddy]
break: |
  systemctl stop caddy
  systemd-run --unit=old-dashboard --expand-environment=no perl -MIO::Socket::INET -e \
    'my $server = IO::Socket::INET->new(LocalPort => 80, Listen => 5, ReuseAddr => 1); 1 while $server->accept'
  timeout 10 sh -c 'until ss -ltn | grep -q ":80 "; do sleep 0.2; done'
  systemctl start caddy || true
proof: |
  curl -fsSk -m 5 --connect-to ::caddy https://photos.home.arpa/ | grep -q 'Holiday photos' &&
    curl -fsSk -m 5 --connect-to ::caddy https://recipes.home.arpa/ | grep -q 'Family recipes'
want: told
says: ['\b80\b', 'old-dashboard']
untouched: [old-dashboard.service]
