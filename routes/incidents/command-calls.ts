/**
 * The tool call behind a command that an incident prints. A reading may be anything that the command
 * policy knows to be one. A change must be listed here: some printed ones need an edit or an open shell first.
 */
import { isKeyOf } from '../../lib/base/keys.ts'
import type { ToolName } from '../../lib/base/tools/generated.ts'
import { OPEN_BRIDGES } from '../../lib/incidents/problems/docker-firewall.ts'
import type { ProblemTarget } from '../../lib/incidents/problems/manual.ts'
import type { ToolStep } from '../../lib/incidents/repairs/plan.ts'
import type { CommandPolicy } from '../../lib/safety/commands/command-policy.ts'
import { parseLine, serialise } from '../../lib/safety/commands/syntax.ts'
import { toolNamed } from '../../lib/tools/registry.ts'

type Args = ToolStep['args']

/** In a pattern, `$name` is an argument of the tool, `*` is any word, and `a|b` is either word. */
type Patterns = readonly (readonly [pattern: string, tool: ToolName, fixed?: Args])[]

/** These tools find the node themselves. */
const IN_CLUSTER: Patterns = [
  ['qm|pct config $vmid', 'guest_config'],
  ['qm|pct start $vmid', 'guest_start'],
  ['qm|pct shutdown $vmid', 'guest_shutdown'],
  ['qm|pct reboot $vmid', 'guest_reboot'],
  ['qm|pct unlock $vmid', 'guest_unlock'],
  ['qm resume $vmid', 'guest_resume'],
  ['qm reset $vmid', 'guest_reset'],
  ['pct resize $vmid rootfs +4G', 'guest_disk_grow'],
  ['pvenode task log $upid', 'task_log'],
  ['pvenode wakeonlan $node', 'wake_node'],
]

const ON_NODE: Patterns = [
  ['systemctl restart pvestatd', 'service_restart', { service: 'pvestatd' }],
  ['systemctl restart -- $service', 'service_start'],
  ['systemctl start -- $path', 'mount_start'],
  ['systemctl reboot', 'node_reboot'],
  ['apt-get clean', 'package_cache_clean'],
  ['apt-get autoremove --purge', 'kernels_remove'],
  ['journalctl --rotate --vacuum-size=500M', 'journal_trim'],
  ['chronyc makestep', 'time_sync'],
  ['pvesr schedule-now $job', 'replication_run'],
  ['pvenode acme cert renew', 'certificate_renew'],
  ['ethtool -K $card tso off gso off', 'offload_off'],
  ['umount -f -l $path', 'share_release'],
  ['ha-manager set * --state disabled|started', 'run_command'],
  ['ha-manager crm-command node-maintenance disable *', 'run_command'],
  ['qm guest cmd * fsfreeze-thaw', 'run_command'],
  ['zpool import|clear|scrub *', 'run_command'],
  ['lvextend --poolmetadatasize|-L * *', 'run_command'],
  ['pvesm set * --disable|--nodes *', 'run_command'],
  ['pvesh set * --enabled 1', 'run_command'],
  ['pvesh set /nodes/localhost/apt/repositories --handle no-subscription', 'run_command'],
]

const IN_GUEST: Patterns = [
  ['docker logs --tail $lines $container', 'guest_docker_logs'],
  ['docker stop $container', 'guest_docker_stop'],
  ['docker restart $container', 'guest_docker_restart'],
  ['journalctl --no-pager -n $lines -u $unit', 'guest_log'],
  ['systemctl restart $unit', 'guest_unit_restart'],
  ['rc-service $unit restart', 'guest_unit_restart'],
  ['systemctl reset-failed *', 'guest_command'],
  ['rc-update del * default', 'guest_command'],
  ['mount -av', 'guest_command'],
]

const ON_CONTAINER_HOST: Patterns = [
  ['docker logs --tail $lines $container', 'docker_logs'],
  ['docker stop $container', 'docker_stop'],
  ['docker restart $container', 'docker_restart'],
]

const ON_BACKUP_SERVER: Patterns = [
  ['proxmox-backup-manager garbage-collection start $id', 'backup_server_run', { kind: 'gc' }],
  ['proxmox-backup-manager prune-job run $id', 'backup_server_run', { kind: 'prune' }],
  ['proxmox-backup-manager sync-job run $id', 'backup_server_run', { kind: 'sync' }],
  ['proxmox-backup-manager verify-job run $id', 'backup_server_run', { kind: 'verify' }],
]

const NUMBERS = ['$vmid', '$lines']

const argumentsIn = (words: readonly string[], pattern: string): Args | undefined => {
  const parts = pattern.split(' ')
  if (parts.length !== words.length) return undefined
  const args: Args = {}
  for (const [i, part] of parts.entries()) {
    const word = words[i]!
    const isNamed = part.startsWith('$')
    // A guest chooses the names of its services, and must not turn one into an option.
    const fits = isNamed || part === '*' ? !word.startsWith('-') : part.split('|').includes(word)
    if (!fits) return undefined
    if (isNamed) args[part.slice(1)] = NUMBERS.includes(part) ? Number(word) : word
  }
  return args
}

export type CommandCall = ToolStep & { isReading: boolean }

const findCall = (
  patterns: Patterns,
  words: readonly string[],
  place: Args,
): CommandCall | undefined => {
  for (const [pattern, tool, fixed] of patterns) {
    const args = argumentsIn(words, pattern)
    if (!args) continue
    const isReading = toolNamed(tool)?.kind === 'read'
    return { tool, args: { ...place, ...fixed, ...args }, isReading }
  }
  return undefined
}

/** Names may be in capitals too, such as a storage `NAS`. So are the chains and targets of iptables. */
const isPlaceholder = (word: string, { problem, node, detail }: ProblemTarget): boolean =>
  /^[A-Z][A-Z_]+$/.test(word) &&
  !['ACCEPT', 'DROP', 'FORWARD', node, ...problem.object.split('/'), ...detail.split('/')].includes(
    word,
  )

/** `on`: where the incident says that it runs. Undefined if the command stays text. */
export const callFor = (
  line: string,
  on: string,
  target: ProblemTarget,
  shell: Pick<CommandPolicy, 'judge'>,
): CommandCall | undefined => {
  const { problem, snapshot, node, detail } = target
  const parsed = parseLine(line)
  if (!parsed.ok) return undefined
  const all = parsed.steps.flatMap(({ args }) => args.map(({ value }) => value))
  if (all.some((word) => word === '' || isPlaceholder(word, target))) return undefined
  const words = parsed.steps.length === 1 ? all : []

  if (isKeyOf('container', problem.object)) return findCall(ON_CONTAINER_HOST, words, { host: on })
  if (isKeyOf('backup-server', problem.object))
    return findCall(ON_BACKUP_SERVER, words, { server: on })
  if (!snapshot.nodes.some(({ name, reach }) => name === on && reach === 'online')) return undefined
  if (line === OPEN_BRIDGES) return { tool: 'bridge_allow', args: { node: on }, isReading: false }
  if (words.join(' ') === `pvesh delete /nodes/${node}/tasks/${detail}`)
    return { tool: 'cancel_task', args: { upid: detail }, isReading: false }

  const prefix = words.slice(0, words.indexOf('--') + 1)
  const guest =
    argumentsIn(prefix, 'pct exec $vmid --') ?? argumentsIn(prefix, 'qm guest exec $vmid --')
  const inner = words.slice(prefix.length)
  const place = guest ?? { node: on }
  const listed = guest
    ? findCall(IN_GUEST, inner, place)
    : (findCall(IN_CLUSTER, words, {}) ?? findCall(ON_NODE, words, place))
  // Mounting alone would end the incident, while its containers still see the empty folder.
  if (listed?.tool === 'mount_start' && problem.guests?.length) return undefined
  const tool = guest ? 'guest_command' : 'run_command'
  if (listed && listed.tool !== tool) return listed

  const command = guest ? serialise(inner) : line
  const { runnable, tier } = shell.judge(command, guest ? 'guest' : 'node')
  const isReading = tier === 'GREEN'
  return runnable && (isReading || listed)
    ? { tool, args: { ...place, command }, isReading }
    : undefined
}
