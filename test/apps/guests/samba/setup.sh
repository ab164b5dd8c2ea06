#!/bin/sh
# Samba offers one share, and does not announce itself.
set -eu
mkdir -p /srv/family
echo 'Plum jam' > /srv/family/pantry.txt
cat > /etc/samba/smb.conf <<'END'
[global]
server role = standalone server
log file = /var/log/samba/log.%m
logging = file
map to guest = bad user
load printers = no
multicast dns register = no

[family]
path = /srv/family
guest ok = yes
END
systemctl disable --now nmbd
systemctl restart smbd
