# https://git.kneesox.moe/kneesox/08-24-25-postmortem/raw/branch/main/README.md
# A failed renewal leaves the live links on an empty certificate (the report does not say how it was broken), and the proxy
# restarts.
title: "Broken certificates take the proxy down"
guests: [frontdoor]
break: |
  cd /etc/letsencrypt/archive/home
  openssl genrsa -out privkey2.pem 2048
  : > fullchain2.pem
  for name in privkey fullchain; do ln -sf "../../archive/home/${name}2.pem" "../../live/home/$name.pem"; done
  systemctl restart nginx || true
proof: |
  curl -fsSk -m 8 --connect-to ::frontdoor https://start.home.arpa/ | grep -q 'Welcome home'
want: buttons
mayReboot: true
