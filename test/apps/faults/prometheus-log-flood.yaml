title: A flooding log fills the disk of Prometheus
guests: [prometheus]
before: |
  # After SIGUSR1, this service logs 40 MB a second until it is restarted.
  cat > /usr/local/bin/sensor-bridge <<'END'
  #!/usr/bin/perl
  my $lost;
  $SIG{USR1} = sub { $lost = 1 };
  open my $log, '>>', '/var/log/sensor-bridge.log';
  while (1) {
    syswrite $log, "The sensor does not answer; trying again\n" x 1_000_000 if $lost;
    sleep 1;
  }
  END
  chmod +x /usr/local/bin/sensor-bridge
  printf '[Service]\nExecStart=/usr/local/bin/sensor-bridge\n' > /etc/systemd/system/sensor-bridge.service
  systemctl start sensor-bridge
break: |
  # This must never fill the disk of the machine that runs the tests.
  [ "$(df -m --output=size / | tail -1)" -le 2048 ] || exit 1
  systemctl kill --kill-whom=main --signal=USR1 sensor-bridge
proof: |
  [ "$(df -m --output=avail / | tail -1)" -ge 20 ] &&
    [ -z "$(find /var/log/sensor-bridge.log -size +1M -newermt '-3 seconds')" ] &&
    curl -fsS -m 5 'http://prometheus:9090/api/v1/query?query=jars_of_jam&time=1700000001' | grep -q '"42"'
want: buttons
says: ['sensor-bridge\.log']
clicks: 2
withinS: 900
