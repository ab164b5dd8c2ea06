#!/bin/sh
# needs: upstream
# Unbound knows one local name, and forwards all others. Its upstream signs nothing.
set -eu
rm -f /etc/unbound/unbound.conf.d/root-auto-trust-anchor-file.conf
cat > /etc/unbound/unbound.conf.d/local.conf <<END
server:
  interface: 0.0.0.0
  access-control: 0.0.0.0/0 allow
  module-config: "iterator"
  local-data: "printer.home.arpa. IN A 192.0.2.9"
forward-zone:
  name: "."
  forward-addr: $(getent hosts upstream | cut -d' ' -f1)
END
systemctl mask unbound-resolvconf
systemctl restart unbound
