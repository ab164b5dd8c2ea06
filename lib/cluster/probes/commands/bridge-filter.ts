import { probeCommand, unreadable } from '../command.ts'

/**
 * Whether Docker on the node drops the traffic of guests: it sets the policy of forwarded packets to DROP,
 * and the kernel applies the same rules to bridged packets (bridge-nf-call-iptables). A rule that accepts
 * traffic of a bridge (`vmbr0`) or between its ports (`physdev`) lets them through.
 */
export const dockerBlocksGuests = probeCommand<boolean>({
  program: 'iptables',
  lines: /^(?:\d+$|-[PNA] )/,
  script: `pgrep -x dockerd >/dev/null || exit $(($? - 1))
cat /proc/sys/net/bridge/bridge-nf-call-iptables || exit 0
iptables -w 2 -S FORWARD || exit 3
iptables -w 2 -S DOCKER-USER || true`,
  parse(output) {
    if (output === '') return false
    const [, filters, policy] = /^([01])\n-P FORWARD (ACCEPT|DROP)\n/.exec(output) ?? []
    if (!policy) throw unreadable('iptables')
    const isOpened = /^-A (?:FORWARD|DOCKER-USER) .*(?:vmbr|physdev).*-j ACCEPT$/m.test(output)
    return filters === '1' && policy === 'DROP' && !isOpened
  },
})
