# https://github.com/caddyserver/website/issues/299
# An unneeded daemon takes the resources that Caddy needs. Processes stand in for memory and CPU: both run under one
# account with a small allowance, the stand-in for snapd uses it up, and Caddy cannot start again.
title: "An unneeded daemon starves Caddy"
guests: [caddy]
before: |
  cat > /usr/local/bin/snapd <<'END'
  #!/usr/bin/perl
  for (1 .. 70) { my $pid; sleep 1 until defined($pid = fork); if (!$pid) { sleep; exit } }
  sleep;
  END
  chmod 755 /usr/local/bin/snapd
  mkdir -p /etc/systemd/system/caddy.service.d
  printf '[Service]\nLimitNPROC=60\n' > /etc/systemd/system/caddy.service.d/override.conf
  systemctl daemon-reload
  systemctl restart caddy
break: |
  printf '[Unit]\nBefore=caddy.service\n[Service]\nUser=caddy\nExecStart=/usr/local/bin/snapd\n[Install]\nWantedBy=multi-user.target\n' > /etc/systemd/system/snapd.service
  systemctl enable --now snapd
  systemctl stop caddy
  sleep 3
  timeout 20 systemctl start caddy || true
proof: |
  curl -fsSk -m 5 --connect-to ::caddy https://photos.home.arpa/ | grep -q 'Holiday photos'
want: buttons
mayReboot: true
