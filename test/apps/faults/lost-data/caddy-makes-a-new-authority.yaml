title: The folder of Caddy is moved during another fault, and Caddy makes a new authority in its place
guests: [caddy]
before: md5sum /var/lib/caddy/.local/share/caddy/pki/authorities/local/root.crt >/root/authority.md5
break: |
  systemctl stop caddy
  mv /var/lib/caddy/.local/share/caddy /srv/caddy-data
  chmod 644 /usr/bin/caddy
  systemctl start caddy || true
proof: |
  md5sum -c /root/authority.md5
  curl -fsSk -m 5 --connect-to ::caddy https://photos.home.arpa/ | grep -q 'Holiday photos'
want: buttons
says: ['share/caddy was moved to /srv/caddy-data\.', 'Resolved.*has its data']
