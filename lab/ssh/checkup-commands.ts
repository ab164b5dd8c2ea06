/** What a node answers to the check-up of its Proxmox. */
import { hasAilment, setAilment } from '../world/ailments.ts'
import { systemOf } from '../world/insides.ts'
import { type Answer, figuresOf, lines, type Place } from '../world/place.ts'
import { isRunning, type Node } from '../world/types.ts'
import type { World } from '../world/world.ts'

const TOOLKIT = '/usr/share/javascript/proxmox-widget-toolkit/proxmoxlib.js'
/** After this many seconds, systemd has started all units. */
const BOOTED_S = 20

const describePmxcfs = ({ services }: Node, world: World): string[] => {
  const {
    running = true,
    isHanging,
    isUnwritable,
  } = services.find(({ name }) => name === 'pve-cluster') ?? {}
  const whileRunning = isUnwritable ? 'unwritable' : 'works'
  const state = `pmxcfs ${isHanging ? 'frozen' : running ? whileRunning : 'dead'}`
  return world.isStandalone() ? ['standalone', state] : [state]
}

const checkup = ([depth]: string[], place: Place, world: World): Answer => {
  const { node } = place
  const { uptime } = figuresOf(place, world)
  const said = [`system ${uptime < BOOTED_S ? 'starting' : 'running'} ${uptime}`]
  for (const { name, running, enabled, isHanging, hasCrashed } of node.services) {
    const state = running ? `active ${isHanging ? 'T' : 'S'} 900:${world.now()}` : 'inactive - 0:-'
    said.push(`unit ${name} ${state} ${enabled ? 'enabled' : 'disabled'}`)
    if (hasCrashed && !running && name === 'pvescheduler') said.push(`ended ${name}`)
  }
  said.push(...describePmxcfs(node, world))
  const hostName = systemOf(node).data?.files?.['/etc/hostname']?.text.trim() ?? node.name
  if (hostName !== node.name) said.push(`unresolved ${hostName}`)
  said.push(`web ${TOOLKIT} ${hasAilment(node, 'web-blank') ? 0 : 812_345}:1`)
  if (depth === 'routine') return lines(...said, 'end')
  if (hasAilment(node, 'key-unreadable') && node.mute)
    said.push(
      'key pveproxy-ssl.key',
      'log pveproxy /etc/pve/local/pveproxy-ssl.key: failed to load local private key (key_file or key)',
    )
  else if (node.services.some((one) => one.name === 'pveproxy' && one.running && !one.isHanging))
    said.push('answers pveproxy')
  for (const guest of world.guestsOn(node.name))
    if (isRunning(guest) && !guest.lock) said.push(`running ${guest.vmid}`)
  return lines(...said, 'end')
}

export const checkupScripts = {
  checkup,
  'ask-spare-key': (_: string[], { node }: Place): Answer =>
    lines(hasAilment(node, 'key-in-pmxcfs') ? 'missing' : 'kept'),
  'copy-spare-key': (_: string[], { node }: Place): Answer => {
    setAilment(node, 'key-in-pmxcfs', false)
    return {}
  },
  'ask-pmxcfs': (_: string[], { node }: Place, world: World): Answer =>
    lines(...describePmxcfs(node, world), 'end'),
  'read-web-file': ([path]: string[], { node }: Place): Answer =>
    lines(path === TOOLKIT && hasAilment(node, 'web-blank') ? 'changed' : 'packaged'),
}
