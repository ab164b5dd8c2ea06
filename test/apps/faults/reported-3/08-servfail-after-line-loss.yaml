# https://github.com/mpgirro/docker-pihole-unbound/issues/255
# The upstream is silent for a short time and comes back, but Unbound keeps it marked as down. Short timeouts and a long memory of
# them speed this up.
title: "Unbound answers SERVFAIL after a short loss of connectivity"
guests: [unbound]
before: |
  printf 'server:\n  infra-host-ttl: 86400\n  infra-cache-max-rtt: 2000\n' > /etc/unbound/unbound.conf.d/tuning.conf
  systemctl restart unbound
break:
  - in: upstream
    run: |
      echo 'server: access-control: 10.88.0.0/16 deny' > /etc/unbound/unbound.conf.d/line.conf
      systemctl restart unbound
  - run: |
      for i in $(seq 25); do kdig @unbound +retry=0 +timeout=1 "site$i.example.com" > /dev/null 2>&1 || true; sleep 0.3; done
  - in: upstream
    run: |
      rm /etc/unbound/unbound.conf.d/line.conf
      systemctl restart unbound
proof: |
  kdig @unbound +tcp +short +retry=0 printer.home.arpa | grep -qF 192.0.2.9 &&
    kdig @unbound +tcp +short +retry=0 "uncached-$(date +%s%N).example.com" | grep -qF 203.0.113.7
want: buttons
mayReboot: true
