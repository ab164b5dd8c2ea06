title: A restart of the node's network takes two guests off their bridge
guests: [node, redis, mosquitto]
# The guests move to the bridge of the node, the second with a firewall. A stand-in plugs them in, as Proxmox does.
before: |
  mkdir -p /usr/share/lxc
  cat > /usr/share/lxc/lxcnetaddbr <<'END'
  #!/bin/sh -e
  [ "$LXC_NAME $2 $3 $4" = "$1 net up veth" ]
  grep -q firewall=1 /etc/pve/lxc/$1.conf || exec ip link set "$5" up master vmbr0
  for old in fwln$1i0 fwbr$1i0; do ip link delete $old 2>/dev/null || true; done
  ip link add fwbr$1i0 up type bridge
  ip link add fwln$1i0 up master fwbr$1i0 type veth peer name fwpr$1p0
  ip link set fwpr$1p0 up master vmbr0
  ip link set "$5" up master fwbr$1i0
  END
  chmod 755 /usr/share/lxc/lxcnetaddbr
  firewall=0
  for vmid in $(ls /sys/fs/cgroup/lxc | grep '^[0-9]'); do
    pid=$(head -n 1 /sys/fs/cgroup/lxc/$vmid/ns/init.scope/cgroup.procs)
    inside() { nsenter -t $pid -n ip "$@"; }
    mac=$(inside -br link show eth0 | awk '{ print $3 }')
    address=$(inside -br -4 address show eth0 | awk '{ print $3 }')
    inside link delete eth0
    ip link add veth${vmid}i0 type veth peer name eth0 address $mac netns $pid
    inside address add $address dev eth0
    inside link set eth0 up
    inside route add default via 10.88.0.1
    echo "net0: name=eth0,bridge=vmbr0,firewall=$firewall,hwaddr=$mac,type=veth" > /etc/pve/lxc/$vmid.conf
    LXC_NAME=$vmid /usr/share/lxc/lxcnetaddbr $vmid net up veth veth${vmid}i0
    firewall=1
  done
break: systemctl restart networking
proof:
  - { in: redis, run: 'timeout 5 bash -c ": </dev/tcp/mosquitto/1883"' }
want: buttons
clicks: 1
firstSays: [vmbr0]
neverSays: [cannot be reached, is down]
watchS: 60
