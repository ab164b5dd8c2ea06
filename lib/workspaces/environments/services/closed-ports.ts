/**
 * Closes the ports of services to the network of their container, so that nobody gets around the login. Jarvis comes
 * through SSH, and so from the container itself. The firewall of Proxmox would not do, because it is off in most clusters.
 */
import { list } from '../../../base/format.ts'
import type { ClosedPorts, EnvironmentService, ResolvedEnvironment } from '../files/schema.ts'

const SSH_PORT = 22
const RULES = '/etc/jarvis-ports.nft'
const UNIT = 'jarvis-ports.service'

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

/** The rules that close the open ports, but none of them further than the services in `file` ask for. */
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

const NEW_CONNECTION = 'fib daddr type local tcp flags & (syn | ack) == syn'
const STRANGERS = [
  'ip saddr != { 10.0.0.0/8, 100.64.0.0/10, 172.16.0.0/12, 192.168.0.0/16 }',
  'ip6 saddr != { fc00::/7, fe80::/10 }',
]

/** The rules come before Docker rewrites the address of a published port. The containers of that Docker may still connect. */
const writeRules = (ports: ClosedPorts): string => {
  const drops = Object.entries(ports).flatMap(([port, who]) =>
    (who === 'lan' ? STRANGERS : ['']).map(
      (from) => `    tcp dport ${port} ${NEW_CONNECTION} ${from} drop`,
    ),
  )
  return `table inet jarvis
delete table inet jarvis
table inet jarvis {
  chain services {
    type filter hook prerouting priority -300
    iifname "lo" accept
    iifname "docker0" accept
    iifname "br-*" accept
${drops.join('\n')}
  }
}`
}

/** The unit loads the rules before the network is up, and after each start of Debian's own unit, which deletes all rules. */
export const writeClosingScript = (ports: ClosedPorts): string => `# jarvis: close ports
set -e
PATH=$PATH:/usr/sbin:/sbin
if ! command -v nft >/dev/null; then
  export DEBIAN_FRONTEND=noninteractive
  install_nft() { apt-get -y -qq --no-install-recommends install nftables >/dev/null; }
  install_nft 2>/dev/null || { apt-get -qq update && install_nft; }
fi
write() { [ "$(cat "$1" 2>/dev/null)" = "$2" ] || { printf '%s\\n' "$2" >"$1.new"; mv "$1.new" "$1"; }; }
write ${RULES} '${writeRules(ports)}'
nft -f ${RULES}
write /etc/systemd/system/${UNIT} '[Unit]
Description=Closes the ports of services that are behind the login of Jarvis
DefaultDependencies=no
After=local-fs.target nftables.service
Before=network-pre.target sysinit.target
Wants=network-pre.target
[Service]
Type=oneshot
ExecStart=/usr/sbin/nft -f ${RULES}
[Install]
WantedBy=sysinit.target nftables.service'
for target in sysinit.target nftables.service; do
  mkdir -p /etc/systemd/system/$target.wants
  ln -sf /etc/systemd/system/${UNIT} /etc/systemd/system/$target.wants/
done
[ ! -d /run/systemd/system ] || systemctl daemon-reload`

/** It also works without nftables, so that a build whose closing has failed can go on without a login. */
export const OPENING_SCRIPT = `# jarvis: open ports
set -e
PATH=$PATH:/usr/sbin:/sbin
rm -f /etc/systemd/system/*.wants/${UNIT} /etc/systemd/system/${UNIT} ${RULES}
if nft list table inet jarvis >/dev/null 2>&1; then nft delete table inet jarvis; fi`
