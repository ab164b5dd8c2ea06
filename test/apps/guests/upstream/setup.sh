#!/bin/sh
# hidden: yes
# This host plays the provider's DNS server: every name has the same address, from RFC 5737.
set -eu
rm -f /etc/unbound/unbound.conf.d/root-auto-trust-anchor-file.conf
cat > /etc/unbound/unbound.conf.d/local.conf <<'END'
server:
  interface: 0.0.0.0
  access-control: 0.0.0.0/0 allow
  local-zone: "." redirect
  local-data: ". 60 IN A 203.0.113.7"
END
systemctl mask unbound-resolvconf
systemctl restart unbound
