title: Two folders of Caddy are closed, after it has started well with a new comment in its file
guests: [caddy]
break:
  - run: |
      echo '# my note' >>/etc/caddy/Caddyfile
      touch /root/noted
      systemctl restart caddy
  - waitS: 100
  - run: |
      chmod 700 /etc/caddy
      chown root:root /var/lib/caddy/.local
      systemctl restart caddy || true
proof: |
  [ ! -e /root/noted ] || grep -q 'my note' /etc/caddy/Caddyfile
  curl -fsSk -m 5 --connect-to ::caddy https://photos.home.arpa/ | grep -q 'Holiday photos'
want: buttons
firstSays: ['permissions of /etc/caddy', 'open /etc/caddy/Caddyfile']
neverSays: ['Caddyfile was (changed|edited)']
watchS: 45
