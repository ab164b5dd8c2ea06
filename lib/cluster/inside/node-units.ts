/** Tells the applications on a node from the units that make it a node. Pure. */
import type { Inside, ListeningPort, ServiceOwner } from './types.ts'

/** Guests, the cluster or Jarvis itself depend on these, so the rules about nodes judge them. */
const OF_PROXMOX = [
  'pve.*|proxmox-(?!backup|datacenter).*|spiceproxy|qmeventd|rrdcached|ksm(?:tuned)?|lxc.*',
  'corosync.*|watchdog.*|ceph.*|rbdmap|drbd.*|linstor.*|gluster.*|dlm|o2cb|ocfs2',
  'zfs.*|zed|lvm.*|dm-event|blk-availability|md(?:adm|monitor|check).*|(?:open-)?iscsid?|multipath.*|nvme?f.*',
  'networking|ifup.*|NetworkManager.*|openvswitch.*|ovs.*|frr|dnsmasq@.*|nftables|netfilter-persistent|ufw|firewalld',
  'systemd-.*|dbus.*|udev|kmod|apparmor|user.*@.*|.*getty.*|rescue|emergency|debug-shell',
  'sshd?|sshd?[@-].*|cron|rsyslog|postfix.*|chronyd?|ntp.*|smartd|smartmontools|rpc.*|jarvis.*',
]
const PATTERN = new RegExp(`^(?:${OF_PROXMOX.join('|')})$`)

export const isOfProxmox = (unit: string): boolean => PATTERN.test(unit.replace(/\.service$/, ''))

export const IS_NODE = '[ -d /var/lib/pve-cluster ]'

/** A node sees the processes of its guests too. This pattern finds them by their file `/proc/PID/cgroup`. */
export const OF_A_GUEST = '^0::/(lxc|qemu[.]slice)/'

const isApplication = (owner: ServiceOwner | undefined): boolean =>
  owner !== undefined && (owner.kind === 'container' || !isOfProxmox(owner.name))

const NFS_PORT = 2049
const NFS: ServiceOwner = { kind: 'unit', name: 'nfs-server.service' }

/** The kernel serves NFS, so no process holds its port. Other ports without a service are those of VMs and consoles. */
const addKernelOwner = (one: ListeningPort): ListeningPort =>
  one.port === NFS_PORT && !one.owner ? { ...one, owner: NFS } : one

/** ZFS mounts the disks of containers on their node. */
const DISK_OF_A_GUEST = /\/(?:subvol|basevol)-\d+-[^/]+$/

/** Takes the units of Proxmox, and the disks of its guests, out of the look into a node. */
export const selectApplications = (inside: Inside): Inside => ({
  ...inside,
  units: inside.units?.filter(({ name }) => !isOfProxmox(name)),
  ports: inside.ports.map(addKernelOwner).filter(({ owner }) => isApplication(owner)),
  sockets: inside.sockets?.filter(({ owner }) => isApplication(owner)),
  fileSystems: inside.fileSystems?.filter(({ mount }) => !DISK_OF_A_GUEST.test(mount)),
  frozen: inside.frozen?.filter(isApplication),
})
