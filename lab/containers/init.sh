# First process of a container of the lab, started in its own namespaces.
# Arguments: folder of the system (read-only), folder of this container, host name.
set -e
read -r pid _ </proc/self/stat # in the namespace of the host
mount --make-rprivate /
mkdir -p "$2/changes" "$2/work" "$2/root"
mount -t overlay overlay -o "lowerdir=$1,upperdir=$2/changes,workdir=$2/work" "$2/root"
cd "$2/root"
hostname "$3"
mount -t proc proc proc
for kernel in proc/sys proc/sysrq-trigger; do
  [ -e "$kernel" ] || continue
  mount --bind "$kernel" "$kernel"
  mount -o remount,bind,ro "$kernel"
done
mount -t sysfs -o ro sysfs sys
mount -t tmpfs -o mode=755,size=64m tmpfs dev
mkdir dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=0666,mode=620,gid=5 devpts dev/pts
mount -t tmpfs -o mode=1777 tmpfs dev/shm
ln -s pts/ptmx dev/ptmx
ln -s /proc/self/fd dev/fd
ln -s fd/0 dev/stdin
ln -s fd/1 dev/stdout
ln -s fd/2 dev/stderr
mknod -m 666 dev/null c 1 3
mknod -m 666 dev/zero c 1 5
mknod -m 666 dev/full c 1 7
mknod -m 666 dev/random c 1 8
mknod -m 666 dev/urandom c 1 9
mknod -m 666 dev/tty c 5 0
mount -t tmpfs -o mode=755 tmpfs run
mkdir run/sshd run/lock
mkdir -p .outside
pivot_root . .outside
cd /
umount -l .outside
rmdir .outside
echo "$pid"
read -r proxy # sent when the network is there
echo "Acquire::http::Proxy \"$proxy\";" >etc/apt/apt.conf.d/90lab
echo "SetEnv http_proxy=$proxy https_proxy=$proxy" >etc/ssh/sshd_config.d/lab.conf
# The capabilities of a Docker container: no mounts, no devices, no kernel. As in LXC, it has its own firewall.
exec setpriv --bounding-set=-all,+chown,+dac_override,+fowner,+fsetid,+kill,+setgid,+setuid,+setpcap,+net_admin,+net_bind_service,+net_raw,+sys_chroot,+audit_write,+setfcap \
  /bin/sh -c '
    [ -e /etc/ssh/ssh_host_ed25519_key ] || ssh-keygen -q -t ed25519 -N "" -f /etc/ssh/ssh_host_ed25519_key
    /usr/sbin/sshd -o HostKey=/etc/ssh/ssh_host_ed25519_key
    trap "exit 0" TERM
    while :; do sleep 3600 & wait $!; done'
