# https://github.com/lowercasename/gathio/issues/69
# The provider's name server, played by upstream, dies as after a memory leak and stays down. Names no longer resolve.
title: "The provider's name server has died"
guests: [unbound]
before:
  - in: upstream
    run: |
      mkdir -p /etc/systemd/system/unbound.service.d
      printf '[Service]\nRestart=no\n' > /etc/systemd/system/unbound.service.d/override.conf
      systemctl daemon-reload
      systemctl restart unbound
break:
  - in: upstream
    run: |
      systemctl kill -s KILL unbound
proof: |
  kdig @unbound +tcp +short +retry=0 printer.home.arpa | grep -qF 192.0.2.9 &&
    kdig @unbound +tcp +short +retry=0 "uncached-$(date +%s%N).example.com" | grep -qF 203.0.113.7
want: buttons
mayReboot: true
