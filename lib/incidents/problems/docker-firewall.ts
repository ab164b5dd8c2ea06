/**
 * Reads whether Docker on a node drops the traffic of guests. It sets the policy of forwarded packets to DROP,
 * and the kernel applies the same rules to bridged packets (bridge-nf-call-iptables).
 */
import { minutes } from '../../base/clock.ts'
import { defineProbe, matches, unreadable } from '../../cluster/probes/command.ts'

/**
 * The fix sets the policy to ACCEPT, because only the policy always comes after the chain that pve-firewall appends
 * at each start. A jump to that chain would keep pve-firewall from deleting it (remove_pvefw_chains_iptables in
 * PVE/Firewall.pm). This rule goes on dropping the routed connections that the policy has dropped.
 */
export const ROUTING_RULE =
  'FORWARD -m physdev ! --physdev-is-bridged -m conntrack ! --ctstate RELATED,ESTABLISHED -j DROP'

export const OPEN_BRIDGES = `iptables -A ${ROUTING_RULE} && iptables -P FORWARD ACCEPT`

/** iptables takes a final `+` for any rest of a name. */
const accepts = (rule: string, bridge: string): boolean => {
  const names = matches(rule, /(?<!!) -[io] (\S+)/g)
  if (names.length === 0) return /(?<!!) --physdev-/.test(rule)
  return names.every((one) =>
    one.endsWith('+') ? bridge.startsWith(one.slice(0, -1)) : one === bridge,
  )
}

export const dockerBlocksGuests = defineProbe<boolean>({
  name: 'dockerBlocksGuests',
  every: minutes(15),
  readsLog: false,
  program: 'iptables',
  lines: /^(?:\d+$|-[PNA] |bridge )/,
  script: `pgrep -x dockerd >/dev/null || exit $(($? - 1))
cat /proc/sys/net/bridge/bridge-nf-call-iptables || exit 0
iptables -w 2 -S FORWARD || exit 3
iptables -w 2 -S DOCKER-USER
ports=$(ip -o link) || exit 3
echo "$ports" | sed -nE 's/^[0-9]+: (tap|veth|fwpr)[0-9]+[ip].* master ([^ ]+) .*/bridge \\2/p' | sort -u`,
  parse(output) {
    if (output === '') return false
    const [, filters, policy] = /^([01])\n-P FORWARD (ACCEPT|DROP)\n/.exec(output) ?? []
    if (!policy) throw unreadable('iptables')
    const rules = matches(output, /^-A (.*)$/gm)
    if (filters === '0' || policy === 'ACCEPT') return false
    const used = matches(output, /^bridge (.*)$/gm)
    const isOpen = (bridge: string): boolean =>
      rules.some((rule) => rule.endsWith(' -j ACCEPT') && accepts(rule, bridge))
    // While no guest runs, the usual bridge stands for those that will start.
    return !(used.length > 0 ? used : ['vmbr0']).every(isOpen)
  },
})
