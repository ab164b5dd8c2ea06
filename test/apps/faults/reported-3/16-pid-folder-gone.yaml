# https://github.com/cloudera/cloudera-playbook/issues/11
# The installer made the folder of MariaDB's PID file by hand below /run. The guest reboots, and the folder is gone.
title: "MariaDB fails after a reboot for lack of its PID folder"
guests: [shop]
before:
  - in: db
    run: |
      install -d -o mysql -g mysql /run/mariadb-pid
      printf '[mysqld]\npid-file = /run/mariadb-pid/mariadb.pid\n' > /etc/mysql/mariadb.conf.d/70-playbook.cnf
      systemctl restart mariadb
break:
  - { in: db, reboot: true }
proof: |
  curl -fsS -m 8 http://shop:3000/ | grep -q 'Plum jam'
want: buttons
mayReboot: true
