/**
 * Reads whether Docker on a node drops the traffic of guests. It sets the policy of forwarded packets to DROP,
 * and the kernel applies the same rules to bridged packets (bridge-nf-call-iptables).
 */
import { minutes } from '../base/clock.ts'
import { defineProbe, matches, unreadable } from '../cluster/probes/command.ts'

/** A card with `firewall=1` has a bridge of its own, so the rule names none. It belongs at the end of its chain. */
export const BRIDGE_RULE = 'FORWARD -m physdev --physdev-is-bridged -j ACCEPT'

/** `misplaced`: the firewall of Proxmox has appended its chain after the rule, and so filters no guest. */
export type Forwarding = 'open' | 'blocked' | 'misplaced'

/** iptables takes a final `+` for any rest of a name. */
const accepts = (rule: string, bridge: string): boolean => {
  const names = matches(rule, /(?<!!) -[io] (\S+)/g)
  if (names.length === 0) return /(?<!!) --physdev-/.test(rule)
  return names.every((one) =>
    one.endsWith('+') ? bridge.startsWith(one.slice(0, -1)) : one === bridge,
  )
}

export const dockerBlocksGuests = defineProbe<Forwarding>({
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
    if (output === '') return 'open'
    const [, filters, policy] = /^([01])\n-P FORWARD (ACCEPT|DROP)\n/.exec(output) ?? []
    if (!policy) throw unreadable('iptables')
    const rules = matches(output, /^-A (.*)$/gm)
    const own = rules.indexOf(BRIDGE_RULE)
    if (own >= 0 && own < rules.indexOf('FORWARD -j PVEFW-FORWARD')) return 'misplaced'
    if (filters === '0' || policy === 'ACCEPT') return 'open'
    const used = matches(output, /^bridge (.*)$/gm)
    const isOpen = (bridge: string): boolean =>
      rules.some((rule) => rule.endsWith(' -j ACCEPT') && accepts(rule, bridge))
    // While no guest runs, the usual bridge stands for those that will start.
    return (used.length > 0 ? used : ['vmbr0']).every(isOpen) ? 'open' : 'blocked'
  },
})
