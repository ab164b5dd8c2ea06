title: The new program moves its rows to another table in the MariaDB of its own guest, and the former one would start empty
guests: [db]
before: |
  mkdir -p /opt/till
  cat > /opt/till/serve.pl <<'END'
  use IO::Socket::INET;
  my $server = IO::Socket::INET->new(LocalPort => 3000, Listen => 5, ReuseAddr => 1);
  system q(mariadb shop -e 'CREATE TABLE IF NOT EXISTS products (name TEXT)');
  while (my $client = $server->accept) {
    sysread $client, my $request, 4096;
    print $client "HTTP/1.0 200 OK\r\n\r\nProducts: ", `mariadb -N shop -e 'SELECT name FROM products'`;
  }
  END
  printf '[Service]\nWorkingDirectory=/opt/till\nExecStart=/usr/bin/perl /opt/till/serve.pl\nRestart=on-failure\nRestartSec=5\n[Install]\nWantedBy=multi-user.target\n' > /etc/systemd/system/till.service
  systemctl enable --now till
break:
  - snapshot: good
  - waitS: 20
  - run: |
      cat > /opt/till/serve.pl <<'END'
      system q(mariadb shop -e 'RENAME TABLE products TO articles');
      require Mojolicious;
      END
      systemctl restart till || true
proof: curl -fsS -m 8 http://db:3000/ | grep -q 'Plum jam'
want: buttons
mayReboot: true
