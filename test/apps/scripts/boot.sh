#!/bin/sh
# Boots a guest of a bed, in a mount namespace of its own.
# Arguments: VMID, layers, MAC address, and the IP address unless the guest has no network.
set -eu
# shellcheck source=/dev/null
. "${0%/*}/users.sh"
disk=/run/bed/$1/disk root=/run/bed/$1/root group=/sys/fs/cgroup/lxc/$1
mkdir -p "$root" "$disk/work"
mount -t overlay -o "lowerdir=$2,upperdir=$disk/files/root,workdir=$disk/work,xino=on,redirect_dir=on,index=off" overlay "$root"
# Docker cannot keep its overlays on an overlay.
if [ -e "$root/usr/sbin/dockerd" ] || [ -e "$root/usr/bin/dockerd" ]; then
  for name in docker containerd; do
    install -d -o 100000 -g 100000 "$disk/files/$name" "$root/var/lib/$name"
    mount --bind "$disk/files/$name" "$root/var/lib/$name"
  done
fi
open_users --net
if [ -n "$4" ]; then
  ip link delete "veth$1i0" 2>/dev/null || true
  ip link add "veth$1i0" up master vmbr0 type veth peer name eth0 address "$3" netns "${holder:?}"
  printf '%s\n' "address add $4/16 dev eth0" 'link set eth0 up' 'route add default via 10.88.0.1' |
    nsenter -t "$holder" -n ip -batch -
fi
[ ! -d "$group" ] || find "$group" -depth -type d -delete || true
mkdir -p "$group/ns/.lxc"
chown -R 100000:100000 "$group/ns"
echo 0 >"$group/ns/cgroup.procs"
exec env -i container=lxc PATH=/usr/sbin:/usr/bin:/sbin:/bin nsenter -t "$holder" -U -n \
  unshare --mount --uts --ipc --cgroup --pid --fork --kill-child sh -c "$(cat "${0%/*}/root.sh")" sh "$root" /sbin/init
