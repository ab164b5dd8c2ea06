/**
 * Closes the ports of services to the network of their container, so that nobody gets around the login. Jarvis comes
 * through SSH, and so from the container itself. The firewall of Proxmox would not do, because it is off in most clusters.
 */
import type { Service } from '../files/schema.ts'

const SSH_PORT = 22
const RULES = '/etc/jarvis-ports.nft'
const UNIT = 'jarvis-ports.service'

export const hasLogin = ({ expose, port }: Service): boolean =>
  (expose === 'login' || expose === 'lan') && port !== SSH_PORT

const NEW_CONNECTION = 'fib daddr type local tcp flags & (syn | ack) == syn'
const STRANGERS = [
  'ip saddr != { 10.0.0.0/8, 100.64.0.0/10, 172.16.0.0/12, 192.168.0.0/16 }',
  'ip6 saddr != { fc00::/7, fe80::/10 }',
]

/** The rules come before Docker rewrites the address of a published port. The containers of that Docker may still connect. */
const writeRules = (services: readonly Service[]): string => {
  const drops = services
    .filter(hasLogin)
    .flatMap(({ port, expose }) =>
      (expose === 'lan' ? STRANGERS : ['']).map(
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

/** The unit loads the rules before the network is up, and after Debian's own unit has deleted all rules. */
export const writeClosingScript = (services: readonly Service[]): string => `# jarvis: close ports
set -e
PATH=$PATH:/usr/sbin:/sbin
if ! command -v nft >/dev/null; then
  export DEBIAN_FRONTEND=noninteractive
  install_nft() { apt-get -y -qq --no-install-recommends install nftables >/dev/null; }
  install_nft 2>/dev/null || { apt-get -qq update && install_nft; }
fi
write() { [ "$(cat "$1" 2>/dev/null)" = "$2" ] || { printf '%s\\n' "$2" >"$1.new"; mv "$1.new" "$1"; }; }
write ${RULES} '${writeRules(services)}'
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
WantedBy=sysinit.target'
[ -L /etc/systemd/system/sysinit.target.wants/${UNIT} ] || systemctl -q enable ${UNIT}`
