title: Unbound is frozen
guests: [unbound]
break: systemctl kill --signal=STOP unbound
proof: |
  kdig @127.0.0.1 +short +retry=0 printer.home.arpa | grep -qF 192.0.2.9 &&
    kdig @127.0.0.1 +short +retry=0 "uncached-$(date +%s%N).example.com" | grep -qF 203.0.113.7
want: repaired
