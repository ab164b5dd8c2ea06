/**
 * The tier of every tool, with the reason. Settings can raise a tier for a target or a time of day.
 * Nothing can lower one.
 */

/**
 * GREEN reads. YELLOW can be undone. RED may lose data or access. BLACK is forbidden for Jarvis.
 */
export type Tier = 'GREEN' | 'YELLOW' | 'RED' | 'BLACK'

const ORDER: readonly Tier[] = ['GREEN', 'YELLOW', 'RED', 'BLACK']

export const rankOf = (tier: Tier): number => ORDER.indexOf(tier)

export const higher = (a: Tier, b: Tier): Tier => (rankOf(a) >= rankOf(b) ? a : b)

/** An object that an action changes. */
export type Target = {
  kind: 'guest' | 'node' | 'storage' | 'service' | 'container' | 'task' | 'file' | 'mail'
  /** VMID, name or UPID. */
  id: string
  /** Its node, if known, for limits per node. */
  node?: string | undefined
  /** For tasks: whether Jarvis started it. */
  own?: boolean | undefined
}

export type TierRule = {
  tier: Tier
  /** In words, for the approval card. */
  reason: string
}

const readOnly = (reason: string): TierRule => ({ tier: 'GREEN', reason })
const undoable = (reason: string): TierRule => ({ tier: 'YELLOW', reason })
const risky = (reason: string): TierRule => ({ tier: 'RED', reason })

/** `service_restart`, `cancel_task` and the command tools depend on their arguments. */
export const tiers: Readonly<Record<string, TierRule>> = {
  find_tools: readOnly('reads the list of tools'),
  cluster_status: readOnly('reads the state of the cluster'),
  node_status: readOnly('reads the state of a node'),
  guest_list: readOnly('reads the list of guests'),
  guest_status: readOnly('reads the state of a guest'),
  storage_status: readOnly('reads the usage of storages'),
  recent_tasks: readOnly('reads the list of tasks'),
  task_log: readOnly('reads the output of a task'),
  backup_status: readOnly('reads the list of backups'),
  read_log: readOnly('reads the log of a node'),
  temperatures: readOnly('reads sensors'),
  network_status: readOnly('reads the state of networks'),
  network_check: readOnly('sends a few packets to a machine that the cluster knows'),
  node_health: readOnly('reads the state of disks, pools, certificates and services'),
  guest_config: readOnly('reads the settings of a guest that hold no secret'),
  load_history: readOnly('reads past figures'),
  query_events: readOnly('reads the event log'),
  docker_list: readOnly('reads the list of containers'),
  docker_logs: readOnly('reads the log of a container'),
  compose_ps: readOnly('reads the list of compose projects'),
  incident_list: readOnly('reads incidents'),
  project_search: readOnly('reads the index of projects'),
  memory_search: readOnly('reads the memory'),
  claude_status: readOnly('reads the runs of Claude Code'),
  environment_list: readOnly('reads the list of environments'),
  environment_plan: readOnly('reads an environment file and the free space of nodes'),

  guest_start: undoable('a started guest can be shut down again'),
  guest_shutdown: undoable('the guest shuts down cleanly and can be started again'),
  guest_reboot: undoable('the guest shuts down cleanly and starts again'),
  guest_snapshot: undoable('a snapshot can be deleted again'),
  guest_backup: undoable('a backup only reads the guest'),
  guest_migrate: undoable('a guest can be migrated back'),
  wake_node: undoable('a node that runs can be shut down again'),
  storage_scan: undoable('reads the content of a storage and updates the cluster snapshot'),
  docker_start: undoable('a started container can be stopped again'),
  docker_stop: undoable('a stopped container can be started again'),
  docker_restart: undoable('the container starts again by itself'),
  tmux_install: undoable('installs a package that can be removed again'),
  environment_create: undoable('a new container can be deleted again'),
  environment_prepare: undoable('a new template can be deleted again'),
  environment_retry: undoable('goes on with steps that were allowed before'),
  environment_start: undoable('a started environment can be stopped again'),
  environment_stop: undoable('a stopped environment can be started again'),
  environment_expire: undoable('a person approved the end of this lease with its creation'),
  environment_extend: undoable('an environment that stays longer can be deleted at any time'),
  environment_file_write: undoable('the file can be changed back, and nothing is built'),
  environment_file_rename: undoable('the file can be renamed back'),
  environment_file_delete: undoable('environments stay, and the file can be written again'),
  remember: undoable('a memory entry can be deleted'),
  send_mail: undoable('sends mail only to configured addresses'),
  claude_dispatch: undoable('Claude Code works in its own container, within a budget'),
  claude_answer: undoable('Claude Code works in its own container, and can be stopped'),
  claude_stop: undoable('the run can be resumed'),
  claude_commit: undoable('a commit can be taken back'),
  publish_context: undoable('writes a file that the next run replaces'),

  guest_resume: undoable('the guest runs on where it stood still'),
  guest_unlock: undoable('no job needs the lock any more'),
  service_start: undoable('a started service can be stopped again'),
  journal_trim: undoable('deletes only old entries, which the log drops by itself'),
  crash_evidence: undoable('two files that only add lines to the journal can be removed again'),
  time_sync: undoable('the time servers of the node keep its clock right'),
  replication_run: undoable('replaces a copy that the next run replaces anyway'),
  certificate_renew: undoable('the new certificate has the same names'),
  offload_off: undoable('the setting can be switched on again'),
  bridge_allow: undoable('the rule can be removed again'),
  usb_reset: undoable('reconnects a disk that nothing can use'),

  guest_reset: risky('unsaved data is lost'),
  guest_memory_raise: risky('takes memory from the other guests of the node'),
  guest_disk_grow: risky('a disk cannot be made smaller again'),
  certificate_restore: risky('an uploaded certificate is removed'),
  link_reset: risky('everything that uses the card is cut off for some seconds'),
  share_release: risky('programs that use the share get errors'),
  guest_stop: risky('a forced stop loses unsaved data'),
  guest_rollback: risky('everything written since the snapshot is lost'),
  guest_delete: risky('the guest and its disks are deleted permanently'),
  node_reboot: risky('all guests of the node go down, and the cluster loses its vote'),
  node_shutdown: risky('all guests of the node go down, and the node may not come back by itself'),
  compose_up: risky('containers are recreated from the current compose file'),
  claude_discard: risky('changes without a commit are lost'),
  environment_reset: risky('everything written since its build is lost'),
  environment_destroy: risky('the environment and its disk are deleted permanently'),
  environment_adopt: risky('Jarvis may then change and delete this container'),
  environment_forget: risky(
    'its container stays without its lease, and Jarvis no longer manages it',
  ),
  forget: risky('a deleted memory entry is lost'),
}

/** Services without a state of their own: a restart loses nothing. */
const STATELESS = new Set([
  'pveproxy',
  'pvedaemon',
  'pvestatd',
  'spiceproxy',
  'pvescheduler',
  'pvefw-logger',
  'chrony',
  'chronyd',
  'systemd-timesyncd',
  'smartmontools',
  'smartd',
  'prometheus-node-exporter',
  'node_exporter',
  'zfs-zed',
  'ksmtuned',
  'nginx',
  'caddy',
  'haproxy',
  'cron',
  'rsyslog',
  'postfix',
])

/**
 * Services that carry the cluster: without the first two, a node loses its configuration and its
 * vote.
 */
const CLUSTER_STACK = new Set([
  'pve-cluster',
  'corosync',
  'pmxcfs',
  'pve-ha-lrm',
  'pve-ha-crm',
  'watchdog-mux',
  'corosync-qdevice',
  'corosync-qnetd',
])

/** Without the type: `ssh.service` is `ssh`. */
export const unitName = (unit: string): string =>
  unit.toLowerCase().replace(/\.(?:service|socket|target)$/, '')

export const isClusterStack = (unit: string): boolean => {
  const name = unitName(unit)
  if (!name.includes('*')) return CLUSTER_STACK.has(name)
  const pattern = new RegExp(`^${name.replace(/[.+^${}()|[\]\\]/g, '\\$&').replace(/\*+/g, '.*')}$`)
  return [...CLUSTER_STACK].some((unit) => pattern.test(unit))
}

/** The two daemons that answer the API of a node. */
export const isApiService = (unit: string): boolean => /^pve(?:proxy|daemon)$/.test(unitName(unit))

export const isStateless = (unit: string): boolean => STATELESS.has(unitName(unit))

/** The tier of restarting a service, by its name. */
export const serviceTier = (unit: string): TierRule => {
  if (isClusterStack(unit))
    return {
      tier: 'BLACK',
      reason: `${unitName(unit)} is a cluster service; without it, the node leaves the cluster`,
    }
  return isStateless(unit)
    ? undoable(`a restart of ${unitName(unit)} loses nothing`)
    : risky('a restart disconnects the users of this service')
}

const textAt = (args: Record<string, unknown>, ...names: string[]) => {
  for (const name of names) if (typeof args[name] === 'string') return args[name]
  return ''
}

export type ToolCall = {
  tool: string
  args: Record<string, unknown>
  targets: readonly Target[]
}

/** The tier for a tool with these arguments. Undefined for unknown tools. */
export const tierFor = ({ tool, args, targets }: ToolCall): TierRule | undefined => {
  if (tool === 'service_restart') return serviceTier(textAt(args, 'service', 'unit', 'name'))
  if (tool === 'cancel_task')
    return targets.length > 0 && targets.every((t) => t.own)
      ? undoable('Jarvis started this task')
      : risky('someone else started this task')
  return Object.hasOwn(tiers, tool) ? tiers[tool] : undefined
}

/**
 * Raises a tier. All given conditions must match. Read-only tools are affected only if the override
 * names the tool.
 */
export type Override = {
  tier: Tier
  why: string
  tool?: string | undefined
  /** `guest/303`, `node/pve`. */
  target?: string | undefined
  /** Local hours, such as from 22 until 6. */
  hours?: readonly [from: number, until: number] | undefined
}

/** `from` may be later than `until`: the hours then pass midnight. */
export const inHours = ([from, until]: readonly [number, number], hour: number) =>
  from <= until ? from <= hour && hour < until : hour >= from || hour < until

/** Applies the overrides, which can only raise the tier. */
export const withOverrides = (
  line: TierRule,
  overrides: readonly Override[],
  { tool, targets, hour }: { tool: string; targets: readonly Target[]; hour: number },
): TierRule =>
  overrides
    .filter((r) => (r.tool === undefined ? line.tier !== 'GREEN' : r.tool === tool))
    .filter((r) => !r.target || targets.some((t) => `${t.kind}/${t.id}` === r.target))
    .filter((r) => !r.hours || inHours(r.hours, hour))
    .reduce(
      (before, r) =>
        rankOf(r.tier) > rankOf(before.tier) ? { tier: r.tier, reason: r.why } : before,
      line,
    )
