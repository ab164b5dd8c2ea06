#!/bin/sh
# The first process of a guest. It makes the folder $1 the root, and runs the other arguments there.
set -eu
mount --rbind "$1" "$1"
cd "$1"
shift
mount -t proc proc proc
mount -t tmpfs -o mode=755,size=1m none dev
mkdir dev/pts dev/shm dev/.outside
mount -t devpts -o newinstance,ptmxmode=0666,mode=620,gid=5 devpts dev/pts
mount -t tmpfs -o size=256m tmpfs dev/shm
for device in null zero full random urandom tty; do
  : >dev/$device
  mount --bind /dev/$device dev/$device
done
ln -s pts/ptmx /proc/self/fd dev/
ln -s fd/0 dev/stdin
ln -s fd/1 dev/stdout
ln -s fd/2 dev/stderr
if [ "$1" = /sbin/init ]; then
  mount -t sysfs sysfs sys
  mount -t cgroup2 none sys/fs/cgroup
  mount -t tmpfs -o mode=755,size=256m tmpfs run
  cat /proc/sys/kernel/random/uuid >dev/.boot_id
  mount --bind dev/.boot_id proc/sys/kernel/random/boot_id
fi
pivot_root . dev/.outside
cd /
umount -l dev/.outside
rmdir dev/.outside
[ "$1" != /sbin/init ] || echo ready
# systemd skips the units that would need these capabilities.
exec setpriv --bounding-set=-sys_module,-sys_time,-sys_rawio "$@"
