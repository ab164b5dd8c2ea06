# https://github.com/DH-Box/dhbox/issues/137
# The blog's database lies on a small disk (a tmpfs whose content is kept across boots). Other files fill it, and the database does
# not come back from a restart.
title: "WordPress is down because the disk is full"
guests: [web]
before:
  - in: db
    run: |
      systemctl stop mariadb
      mv /var/lib/mysql /var/lib/.disk && mkdir /var/lib/mysql
      size=$(( $(du -sm /var/lib/.disk | cut -f1) + 30 ))
      cat > /etc/systemd/system/data-disk.service <<END
      [Unit]
      Before=mariadb.service
      [Service]
      Type=oneshot
      RemainAfterExit=yes
      ExecStart=mount -t tmpfs -o size=${size}m disk /var/lib/mysql
      ExecStart=-cp -a /var/lib/.disk/. /var/lib/mysql/
      ExecStop=sh -c 'rm -rf /var/lib/.disk; cp -a /var/lib/mysql /var/lib/.disk; umount /var/lib/mysql'
      [Install]
      WantedBy=multi-user.target
      END
      systemctl enable --now data-disk
      systemctl start mariadb
break:
  - in: db
    run: |
      mountpoint -q /var/lib/mysql
      systemctl stop mariadb
      head -c 300M /dev/zero > /var/lib/mysql/course-uploads.tar || true
      timeout 20 systemctl start mariadb || true
proof: |
  curl -fsS -m 10 http://web/ | grep -q 'Garden diary'
want: buttons
mayReboot: true
