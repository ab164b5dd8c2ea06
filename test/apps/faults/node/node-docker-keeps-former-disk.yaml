title: A disk of the node is lost and comes back, while a Docker container keeps the former one
guests: [node]
before: |
  mkdir /mnt/usb
  echo 'none /mnt/usb ramfs nofail 0 0' >> /etc/fstab
  systemctl daemon-reload
  systemctl start mnt-usb.mount
  echo 'Family wiki' > /mnt/usb/index.html
  docker run -d --name wiki --init --restart always -p 8081:80 -v /mnt/usb:/srv wiki:1
  docker run -d --name notes --init --restart always -p 8083:80 -v /srv/family:/data wiki:1
  printf '%s\n' '[Service]' 'Type=oneshot' "ExecStart=sh -c 'echo Family wiki > /mnt/usb/index.html'" \
    '[Install]' 'WantedBy=mnt-usb.mount' '[Unit]' 'After=mnt-usb.mount' > /etc/systemd/system/fill.service
  systemctl enable fill
# Each mount of a ramfs is another device, as a USB disk is after it has dropped out.
break: |
  rm /mnt/usb/index.html
  systemctl stop mnt-usb.mount
  rmdir /mnt/usb && touch /mnt/usb
  systemctl start mnt-usb.mount || true
  rm /mnt/usb && mkdir /mnt/usb
proof: curl -fsS -m 8 http://node:8081/ | grep -q Family
want: buttons
says: [/mnt/usb]
unchecked: ['.']
untouched: [notes, smbd.service, docker.service]
