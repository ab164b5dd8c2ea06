title: A Docker container and a unit on the node have started without their disk
guests: [node]
before: |
  mkdir -p /mnt/usb /srv/disk/pages
  echo 'Family wiki' > /srv/disk/pages/index.html
  echo '/srv/disk /mnt/usb none bind,nofail 0 0' >> /etc/fstab
  systemctl daemon-reload
  systemctl start mnt-usb.mount
  docker run -d --name wiki --init --restart always -p 8081:80 -v /mnt/usb/pages:/srv wiki:1
  docker run -d --name notes --init --restart always -p 8083:80 wiki:1
  printf '%s\n' '[Service]' 'BindPaths=/mnt/usb/pages:/opt' 'ExecStart=busybox httpd -f -p 8082 -h /opt' \
    '[Install]' 'WantedBy=multi-user.target' > /etc/systemd/system/pages.service
  systemctl enable --now pages
# The disk comes late, as at a boot: its mount fails, and Docker makes the missing folder.
break: |
  docker stop wiki
  systemctl stop pages mnt-usb.mount
  mv /srv/disk /srv/late
  touch /srv/disk
  systemctl start mnt-usb.mount || true
  docker start wiki
  systemctl start pages
  rm /srv/disk
  mv /srv/late /srv/disk
proof: for port in 8081 8082; do curl -fsS -m 8 http://node:$port/ | grep -q Family; done
want: buttons
says: [/mnt/usb]
unchecked: ['.']
untouched: [notes, smbd.service, docker.service]
