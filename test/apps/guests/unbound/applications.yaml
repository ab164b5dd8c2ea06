unbound:
  unit: unbound
  port: 53
  proof: |
    kdig @unbound +tcp +short +retry=0 printer.home.arpa | grep -qF 192.0.2.9 &&
      kdig @unbound +tcp +short +retry=0 "uncached-$(date +%s%N).example.com" | grep -qF 203.0.113.7
