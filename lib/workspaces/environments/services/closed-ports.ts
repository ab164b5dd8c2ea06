/**
 * Closes the ports of services to the network of their container, so that nobody gets around the login. Jarvis comes
 * through SSH, and so from the container itself. The firewall of Proxmox would not do, because it is off in most clusters.
 */
import { seconds } from '../../../base/clock.ts'
import { list } from '../../../base/format.ts'
import { guestScript, type ScriptCall } from '../../../cluster/machine.ts'
import type { ClosedPorts, EnvironmentService, ResolvedEnvironment } from '../files/schema.ts'

const SSH_PORT = 22
const RULES = '/etc/jarvis-ports.nft'
const UNIT = 'jarvis-ports.service'
const UNITS = '/etc/systemd/system'
const WANTED_BY = 'sysinit.target nftables.service'
/** A container without nftables gets the program of its node here. */
const NODE_NFT = '/usr/local/lib/jarvis-nft'
const NFT_PATH = `/usr/sbin:/sbin:${NODE_NFT}`

/** Undefined if there is none. Of two services on one port, the stricter one counts. */
export const findPortsToClose = (
  services: readonly EnvironmentService[],
): ClosedPorts | undefined => {
  const entries = (['lan', 'login'] as const).flatMap((who) =>
    services
      .filter(({ expose, port }) => expose === who && port !== SSH_PORT)
      .map(({ port }) => [port, who]),
  )
  return entries.length > 0 ? Object.fromEntries(entries) : undefined
}

/** A container that has had rules needs a step even if none are wanted, because they have to go. */
export const replacePorts = (
  present: ClosedPorts | undefined,
  wanted: ClosedPorts | undefined,
): ClosedPorts | undefined => wanted ?? (present && {})

export const hasClosedPorts = ({ closed_ports = {} }: ResolvedEnvironment): boolean =>
  Object.keys(closed_ports).length > 0

/** The ports that let in more than their services allow. */
export const listOpenPorts = ({ services, closed_ports = {} }: ResolvedEnvironment): string[] =>
  Object.entries(findPortsToClose(services) ?? {})
    .filter(([port, who]) => closed_ports[port] !== who && closed_ports[port] !== 'login')
    .map(([port]) => port)

/**
 * Returns the rules that close the open ports of the environment as it was built. Its `file` may have an edit that is
 * not applied yet, and no port is closed further than that edit allows.
 */
export const tightenPorts = (
  present: ResolvedEnvironment,
  file: readonly EnvironmentService[],
): ClosedPorts | undefined => {
  const [stored, wanted] = [findPortsToClose(present.services), findPortsToClose(file)]
  const entries = listOpenPorts(present).flatMap((port) => {
    const isInFile = file.some((service) => String(service.port) === port)
    const who = isInFile ? wanted?.[port] : stored![port]
    return who ? [[port, who === 'lan' ? who : stored![port]]] : []
  })
  return entries.length > 0
    ? { ...present.closed_ports, ...Object.fromEntries(entries) }
    : present.closed_ports
}

export const describePorts = (ports: readonly string[]): string =>
  `${ports.length === 1 ? 'port' : 'the ports'} ${list(ports)}`

const HOOK = 'type filter hook prerouting priority -300'
const NEW_CONNECTION = 'fib daddr type local tcp flags & (syn | ack) == syn'
const STRANGERS = [
  'ip saddr != { 10.0.0.0/8, 100.64.0.0/10, 172.16.0.0/12, 192.168.0.0/16 }',
  'ip6 saddr != { fc00::/7, fe80::/10 }',
]

/** The rules come before Docker rewrites the address of a published port. The containers of that Docker may still connect. */
const writeTable = (ports: ClosedPorts): string => {
  const drops = Object.entries(ports).flatMap(([port, who]) =>
    (who === 'lan' ? STRANGERS : ['']).map(
      (from) => `    tcp dport ${port} ${NEW_CONNECTION} ${from} drop`,
    ),
  )
  return `table inet jarvis {
  chain services {
    ${HOOK}
    iifname "lo" accept
    iifname "docker0" accept
    iifname "br-*" accept
${drops.join('\n')}
  }
}`
}

const writeRules = (ports: ClosedPorts): string =>
  `table inet jarvis\ndelete table inet jarvis\n${writeTable(ports)}`

/** The unit loads the rules before the network is up, and after each start of Debian's own unit, which deletes all rules. */
const UNIT_TEXT = `[Unit]
Description=Closes the ports of services that are behind the login of Jarvis
DefaultDependencies=no
After=local-fs.target nftables.service
Before=network-pre.target sysinit.target
Wants=network-pre.target
[Service]
Type=oneshot
ExecStart=/usr/bin/env PATH=${NFT_PATH} nft -f ${RULES}
[Install]
WantedBy=${WANTED_BY}`

export const writeClosingScript = (ports: ClosedPorts): string => `# jarvis: close ports
set -e
PATH=$PATH:${NFT_PATH}
if ! command -v nft >/dev/null; then
  export DEBIAN_FRONTEND=noninteractive
  install_nft() { apt-get -y -qq --no-install-recommends install nftables >/dev/null; }
  install_nft 2>/dev/null || { apt-get -qq update && install_nft; }
fi
write() { [ "$(cat "$1" 2>/dev/null)" = "$2" ] || { printf '%s\\n' "$2" >"$1.new"; mv "$1.new" "$1"; }; }
write ${RULES} '${writeRules(ports)}'
nft -f ${RULES}
write ${UNITS}/${UNIT} '${UNIT_TEXT}'
for target in ${WANTED_BY}; do
  mkdir -p ${UNITS}/$target.wants
  ln -sf ${UNITS}/${UNIT} ${UNITS}/$target.wants/
done
[ ! -d /run/systemd/system ] || systemctl daemon-reload`

/** It also works without nftables, so that a build whose closing has failed can go on without a login. */
export const OPENING_SCRIPT = `# jarvis: open ports
set -e
PATH=$PATH:${NFT_PATH}
rm -f ${UNITS}/*.wants/${UNIT} ${UNITS}/${UNIT} ${RULES}
if nft list table inet jarvis >/dev/null 2>&1; then nft delete table inet jarvis; fi
rm -rf ${NODE_NFT}`

/**
 * Takes the root of a container, the rules, the unit, and the node's nft with its libraries. The container chooses its
 * links and programs, so this writes as its root from within its tree, and runs nothing of it.
 */
const WRITE_INTO_ROOT = String.raw`use Fcntl;
my ($root, $rules, $unit, @paths) = @ARGV;
my %copies = map {
  open my $file, "<:raw", $_ or die "$_: $!\n";
  local $/;
  (s{.*/}{}r =~ s/^nft$/program/r =~ s/^ld-.*/loader/r, scalar <$file>)
} @paths;
chroot $root and chdir "/" or die "$root: $!\n";
my ($uid, $gid) = (stat "/")[4, 5];
$) = "$gid $gid"; $( = $gid; ($<, $>) = ($uid, $uid);
$> == $uid or die "Jarvis cannot write as root of the container.\n";
sub put {
  my ($path, $text, $mode) = @_;
  my $file;
  unlink "$path.new";
  sysopen $file, "$path.new", O_WRONLY | O_CREAT | O_EXCL, $mode and print $file $text and close $file
    and rename "$path.new", $path or die "$path: $!\n";
}
if (!-x "/usr/sbin/nft") {
  $copies{loader} or die "Neither the container nor its node has nftables.\n";
  my $folder = "${NODE_NFT}";
  mkdir $folder;
  put "$folder/$_", $copies{$_}, 0755 for keys %copies;
  put "$folder/nft", qq(#!/bin/sh\nexec $folder/loader --library-path $folder $folder/program "\$@"\n), 0755;
}
put "${RULES}", "$rules\n", 0644;
put "${UNITS}/${UNIT}", "$unit\n", 0644;
for my $folder (map "${UNITS}/$_.wants", qw(${WANTED_BY})) {
  mkdir $folder;
  -l "$folder/${UNIT}" or symlink "${UNITS}/${UNIT}", "$folder/${UNIT}" or die "$folder: $!\n";
}`

/**
 * A mount that fails keeps its lock, and a mounted container can be started (pve-container, PVE/CLI/pct.pm). So the
 * lock decides about the unmount, and the script looks again at its end whether the container runs. A file on the node
 * tells a lock that a kill or a power cut has left from that of the owner. No child gets the descriptor of that folder.
 */
const CLOSE_FROM_NODE = guestScript(
  'close-ports',
  `vmid=$1 rules=$2 unit=$3
umask 022
read_pid() { lxc-info -n "$vmid" -pH 2>/dev/null; }
folder=/var/lib/lxc/$vmid
mark=$folder/jarvis-mounted
read_lock() { config=$(pct config "$vmid") && lock=$(printf '%s\\n' "$config" | sed -n 's/^lock: //p'); }
unmount() {
  [ -e "$mark" ] || return 0
  read_lock && { [ "$lock" != mounted ] || pct unmount "$vmid"; } && rm "$mark"
} 9<&-
mkdir -p "$folder" && exec 9<"$folder" || exit
flock -n 9 || { echo 'An earlier try is still running.' >&2; exit 1; }
unmount || exit
pid=$(read_pid)
root=/proc/$pid/root
if [ -z "$pid" ]; then
  read_lock || exit
  [ -z "$lock" ] || { echo 'The container is locked.' >&2; exit 1; }
  trap '' HUP PIPE; trap 'exit 1' INT TERM; trap unmount EXIT
  touch "$mark" && sync "$mark" && pct mount "$vmid" >/dev/null 9<&- || exit
  root=$folder/rootfs
fi
{ nft=$(command -v nft) && echo "$nft" && ldd "$nft" | grep -o '/[^ ]*'; } |
  timeout -k 5 30 xargs perl -e "$4" "$root" "$rules" "$unit" 9<&- || exit
unmount || exit
trap - EXIT; exec 9<&-
pid=$(read_pid)
if [ -n "$pid" ]; then
  printf '%s\\n' "$rules" | nsenter -t "$pid" -n nft -f - || exit
  timeout 10 lxc-attach -n "$vmid" --clear-env -- /bin/systemctl daemon-reload >/dev/null 2>&1
fi
echo end`,
)

/** The script runs on the node, and needs no download and no login to the container, which may be stopped. */
export const buildNodeClosing = (vmid: number, ports: ClosedPorts): ScriptCall => ({
  script: CLOSE_FROM_NODE,
  args: [String(vmid), writeRules(ports), UNIT_TEXT, WRITE_INTO_ROOT],
  timeoutMs: seconds(90),
})

/** `nft -nn` prints `NEW_CONNECTION` in the first form in 0.9.8, 1.1.3 and 1.1.7, and in the second in 1.0.6. */
const PRINTED_CONNECTIONS = [
  'fib daddr type 2 tcp flags & (0x2 | 0x10) == 0x2',
  'fib daddr type 2 tcp flags 0x2 / 0x2,0x10',
]

const listPrintedTables = (ports: ClosedPorts): string[] =>
  PRINTED_CONNECTIONS.map((printed) =>
    writeTable(ports)
      .replaceAll(NEW_CONNECTION, printed)
      .replace(HOOK, `${HOOK}; policy accept;`)
      .replace(/\s+/g, ' '),
  )

/**
 * Takes the forms in which nft may print the table of Jarvis, and prints `open` if the loaded one is none of them. It has
 * no answer while the boot has yet to load the rules, or if nft fails. Without nft, the boot has loaded none.
 */
const READ_PORTS = guestScript(
  'read-ports',
  `PATH=$PATH:${NODE_NFT}
[ "$(systemctl is-system-running 2>/dev/null)" != initializing ] || exit 1
tables= rules=
[ ! -x "$(command -v nft)" ] || tables=$(nft list tables) || exit 1
if echo "$tables" | grep -qx 'table inet jarvis'; then rules=$(nft -nn list table inet jarvis) || exit 1; fi
printf '%s\\n' "$@" | grep -qxF "$(printf %s "$rules" | tr -s '[:space:]' ' ')" || echo open
echo end`,
)

/** The script runs in the container, and changes nothing. */
export const buildPortReading = (
  ports: ClosedPorts,
): Required<Pick<ScriptCall, 'script' | 'args' | 'timeoutMs'>> => ({
  script: READ_PORTS,
  args: listPrintedTables(ports),
  timeoutMs: seconds(15),
})
