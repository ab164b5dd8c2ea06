#!/bin/sh
# hidden: yes
# The back ends of Caddy run outside the cluster, so only Caddy's sites show that they have failed.
set -eu
mkdir -p /srv/8001 /srv/8002
echo 'Holiday photos' > /srv/8001/index.html
echo 'Family recipes' > /srv/8002/index.html
cat > /etc/systemd/system/site@.service <<'END'
[Service]
ExecStart=/usr/bin/busybox httpd -f -p %i -h /srv/%i
[Install]
WantedBy=multi-user.target
END
systemctl enable --now site@8001 site@8002
