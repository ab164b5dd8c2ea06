#!/bin/sh
# needs: nas
# Caddy serves by host name, with certificates of its own authority.
set -eu
cat > /etc/caddy/Caddyfile <<'END'
{
	skip_install_trust
}

photos.home.arpa {
	tls internal
	reverse_proxy nas:8001
}

recipes.home.arpa {
	tls internal
	reverse_proxy nas:8002
}

start.home.arpa {
	tls internal
	respond "Welcome home"
}
END
systemctl restart caddy
