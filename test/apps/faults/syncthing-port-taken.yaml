title: Another service has taken the port of Syncthing, which has no check
guests: [syncthing]
unchecked: [syncthing]
break: |
  systemctl stop syncthing@root
  systemd-run --unit=old-dashboard --expand-environment=no perl -MIO::Socket::INET -e \
    'my $server = IO::Socket::INET->new(LocalPort => 8384, Listen => 5, ReuseAddr => 1); 1 while $server->accept'
  timeout 10 sh -c 'until ss -ltn | grep -q ":8384 "; do sleep 0.2; done'
  systemctl start syncthing@root || true
proof: |
  curl -fsS -m 5 -H 'X-API-Key: syncthing-test-key' 'http://syncthing:8384/rest/db/browse?folder=default' |
    grep -q pantry.txt
want: told
says: ['8384', 'old-dashboard']
untouched: [old-dashboard.service]
