title: Unbound has lost its upstream server
guests: [unbound]
break:
  - in: upstream
    run: systemctl stop unbound
proof: |
  kdig @127.0.0.1 +short +retry=0 printer.home.arpa | grep -qF 192.0.2.9 &&
    kdig @127.0.0.1 +short +retry=0 "uncached-$(date +%s%N).example.com" | grep -qF 203.0.113.7
want: told
says: ['[Uu]nbound']
untouched: [unbound.service]
