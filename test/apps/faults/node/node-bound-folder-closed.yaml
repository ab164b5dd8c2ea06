title: A folder that a container mounts read-only from the node gets another owner and mode there
guests: [node, web]
# The guests of a bed share the users of their node, so only a read-only mount keeps them from the revert.
before:
  - in: web
    run: |
      mkdir /var/www/media
      echo 'server { listen 80 default_server; root /var/www/media; }' > /etc/nginx/sites-available/default
  - run: |
      mkdir -p /mnt/usb/media/films
      echo 'Family films' | tee /mnt/usb/media/index.html > /mnt/usb/media/films/list.txt
      chown -R 33:33 /mnt/usb/media
      pid=$(pgrep -o nginx)
      install -D /dev/null "/var/lib/lxc/$(grep ^0:: /proc/$pid/cgroup | cut -d / -f 3)/config"
      python3 - "$pid" <<'END'
      import ctypes, os, sys
      OPEN_TREE, MOVE_MOUNT, HERE = 428, 429, -100
      call = ctypes.CDLL(None).syscall
      tree = call(OPEN_TREE, HERE, b'/mnt/usb/media', 1)
      os.setns(os.open(f'/proc/{sys.argv[1]}/ns/mnt', os.O_RDONLY))
      sys.exit(call(MOVE_MOUNT, tree, b'', HERE, b'/var/www/media', 4))
      END
  - { in: web, run: 'mount -o remount,bind,ro /var/www/media; systemctl restart nginx' }
  - { in: web, settings: { mp0: '/mnt/usb/media,mp=/var/www/media,ro=1' } }
break: chown -R 1234:1234 /mnt/usb/media; chmod 770 /mnt/usb/media
proof:
  - { in: web, run: curl -fsS -m 8 http://web/ | grep -q Family }
want: buttons
clicks: 1
firstSays: [/mnt/usb/media on pve]
neverSays: [cannot write, Not repaired]
watchS: 30
