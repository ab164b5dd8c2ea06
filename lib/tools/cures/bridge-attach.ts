/** Attaches the ports of running guests to their bridges again. */
import * as z from 'zod'
import { list } from '../../base/format.ts'
import { type LoosePort, loosePorts } from '../../incidents/problems/of-nodes/loose-ports.ts'
import { nodeInput } from '../find-target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { type NodeCommand, nodeCure } from './node-cure.ts'
import { readProbe } from './reading.ts'

/**
 * Takes a VMID and its port, and calls the hook with which Proxmox plugs that port in when the guest starts. A bare
 * `ip link set master` would lose the VLAN tag and the isolation, and so put the guest into another network.
 * The hook for VMs has moved in Proxmox VE 9.
 */
const PLUG = `# jarvis plug-port
case $2 in veth*) LXC_NAME=$1 exec /usr/share/lxc/lxcnetaddbr "$1" net up veth "$2"; esac
hook=/usr/libexec/qemu-server/pve-bridge
[ -x $hook ] || hook=/var/lib/qemu-server/pve-bridge
exec $hook "$2"`

const plug = ({ vmid, port, bridge }: LoosePort): NodeCommand => ({
  words: ['sh', '-c', PLUG, 'sh', `${vmid}`, port],
  shown: `attach ${port} to ${bridge}`,
  mayFail: true,
  // The hook takes the firewall of the guest apart before it builds it again.
  mustFinishWithinMs: 60_000,
})

const describe = (ports: readonly LoosePort[]): string =>
  list(ports.map(({ port, bridge }) => `${port} is not in ${bridge}`))

export const bridgeAttach = nodeCure({
  name: 'bridge_attach',
  title: 'Reconnect guests to their bridges',
  description:
    'Attaches the ports of running guests that have left their bridge, with the VLAN and firewall of their settings.',
  proof: 'the ports are in their bridges',
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'it only applies the settings of guests' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: {
    action: 'Reconnect {label}',
    button: 'Reconnect',
    noun: 'Reconnection',
    doing: 'being reconnected',
  },
  input: () => z.strictObject({ node: nodeInput }),
  part: () => 'bridges',
  partName: 'the guests',
  expected: 'The guests reach their network again.',
  undo: 'Disconnect the network card of a guest in Proxmox',
  stays: 'The settings of the guests, and all ports that are attached',
  async look(read, { node }, hasRun) {
    const all = await readProbe(read, loosePorts)
    // The hook would give a VM its pending settings, which nobody has approved here.
    const ports = all.filter(({ state }) => state === 'loose')
    const left = hasRun ? ports : all
    if (left.length === 0)
      return { isWell: true, says: `No port on ${node} is left to attach.`, ports }
    const says = `On ${node}, ${describe(ports.length > 0 ? ports : all)}.`
    const why = all.some(({ state }) => state === 'no-bridge')
      ? 'The bridge does not exist.'
      : 'A change of that network card is pending.'
    return { isWell: false, says, ports, whyNot: ports.length > 0 ? undefined : `${says} ${why}` }
  },
  commands: (_, { ports }) => ports.map(plug),
})
