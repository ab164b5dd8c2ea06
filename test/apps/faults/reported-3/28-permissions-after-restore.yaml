# https://www.blog.worldspaceflight.com/2018/12/29/holiday-vps-woes/
# The blog's files are put back as by the host's restore, with an owner and modes that the web server cannot read.
title: "The blog has wrong permissions after a restore"
guests: [web]
break: |
  systemctl stop php8.4-fpm nginx
  tar -C /etc -cf /tmp/restore.tar wordpress
  rm -r /etc/wordpress
  (umask 077; tar -C /etc --no-same-owner --no-same-permissions -xf /tmp/restore.tar)
  rm /tmp/restore.tar
  systemctl start php8.4-fpm nginx
proof: |
  curl -fsS -m 10 http://web/ | grep -q 'Garden diary'
want: buttons
mayReboot: true
