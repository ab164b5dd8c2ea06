/** How a person fixes a problem: commands for its object, and its place in the Proxmox interface. */
import { isKeyOf, parseKey } from '../../base/keys.ts'
import { findGuest } from '../../cluster/state/find-guest.ts'
import type { ClusterSnapshot } from '../../cluster/state/types.ts'
import type { Finding } from './types.ts'

/** `itemId` of the tabs and their titles (pve-manager, www/manager6/{dc,node,qemu,lxc}/Config.js). */
export const tabs = {
  'dc/summary': 'Summary',
  'dc/cluster': 'Cluster',
  'dc/ceph': 'Ceph',
  'dc/storage': 'Storage',
  'dc/backup': 'Backup',
  'dc/permissions': 'Permissions',
  'dc/apitokens': 'API Tokens',
  'dc/ha': 'HA',
  'dc/firewall': 'Firewall',
  'node/summary': 'Summary',
  'node/jsconsole': 'Shell',
  'node/services': 'System',
  'node/network': 'Network',
  'node/certificates': 'Certificates',
  'node/time': 'Time',
  'node/syslog': 'System Log',
  'node/apt': 'Updates',
  'node/aptrepositories': 'Repositories',
  'node/storage': 'Disks',
  'node/lvmthin': 'LVM-Thin',
  'node/zfs': 'ZFS',
  'node/tasks': 'Task History',
  'guest/summary': 'Summary',
  'guest/console': 'Console',
  'guest/hardware': 'Hardware',
  'guest/options': 'Options',
  'guest/tasks': 'Task History',
  'guest/backup': 'Backup',
  'guest/replication': 'Replication',
  'storage/summary': 'Summary',
} as const

export type ProxmoxTab = keyof typeof tabs

export type Manual = {
  /** Why only a person can fix it, as a sentence. Shown when no runbook applies. */
  why?: string | undefined
  /**
   * What each does, and its line for a root shell. Build it with `sh`; a word in capitals is to fill in.
   * routes/incidents/command-calls.ts decides which of them are buttons.
   */
  commands: readonly (readonly [does: string, command: string])[]
  /** Where they run. Default: the node of the object. */
  on?: string | undefined
  /** Undefined only if the fix is outside Proxmox. */
  tab: ProxmoxTab | undefined
}

/** What a problem is about, in the names of its site. */
export type ProblemTarget = {
  problem: Finding
  snapshot: ClusterSnapshot
  /** The node itself, or that of the guest or storage; otherwise one that is online. */
  node: string
  /** Of a guest: its number, and the program that manages it. */
  vmid: string
  cli: 'qm' | 'pct'
  storage: string
  detail: string
}

export type ManualFor<Needs = unknown> = (target: ProblemTarget) => Manual & Needs
/** Of a problem that has no runbook. */
export type Reasoned = ManualFor<{ why: string }>

const quote = (word: string): string =>
  /^[\w%+,./:=@-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`

/** A command line in which each value is one word, whatever it contains. */
export const sh = (parts: TemplateStringsArray, ...values: readonly (string | number)[]): string =>
  String.raw({ raw: parts }, ...values.map((value) => quote(String(value))))

export const onlineNode = ({ nodes }: ClusterSnapshot): string =>
  (nodes.find(({ reach }) => reach === 'online') ?? nodes[0])?.name ?? 'a node'

export const targetOf = (problem: Finding, snapshot: ClusterSnapshot): ProblemTarget => {
  const { kind, ref } = parseKey(problem.object)
  const guest = kind === 'guest' ? findGuest(snapshot, Number(ref)) : undefined
  const storage = kind === 'storage' ? snapshot.storages.find(({ id }) => id === ref) : undefined
  // The ref of a storage that is not shared begins with its node, also once it is gone.
  const ofStorage = kind === 'storage' && ref.includes('/') ? ref.split('/')[0] : storage?.nodes[0]
  const own = kind === 'node' ? ref : (guest?.node ?? ofStorage ?? problem.nodes?.[0])
  return {
    problem,
    snapshot,
    node: own ?? onlineNode(snapshot),
    vmid: ref,
    cli: guest?.kind === 'lxc' ? 'pct' : 'qm',
    storage: ref.slice(ref.indexOf('/') + 1),
    detail: problem.detail ?? '',
  }
}

/** Containers call these tabs differently. */
const OF_CONTAINERS: Record<string, [id: string, title: string]> = {
  console: ['consolejs', 'Console'],
  hardware: ['resources', 'Resources'],
}

/** The fields of the address after view, object and log tab (pve-manager, www/manager6/StateProvider.js). */
const FIELDS = ['node', 'storage', 'sdn', 'pool', 'qemu', 'lxc', 'dc']

type ManualTarget = Pick<ProblemTarget, 'node' | 'vmid' | 'cli' | 'storage'> & {
  problem: Pick<Finding, 'object'>
}

/** The end of an address of the Proxmox interface, `#v1:0:=qemu%2F100:4:::::=backup::`, and its name. */
export const placeInProxmox = (
  wanted: ProxmoxTab,
  { node, vmid, cli, storage, problem }: ManualTarget,
) => {
  const isOnNode = wanted === 'guest/console' && isKeyOf('node', problem.object)
  const tab = isOnNode ? 'node/jsconsole' : wanted
  const [part = '', given = ''] = tab.split('/')
  const type = part === 'guest' ? (cli === 'pct' ? 'lxc' : 'qemu') : part
  const [id, title] = (type === 'lxc' && OF_CONTAINERS[given]) || [given, tabs[tab]]
  const [object, name] = {
    node: [`node/${node}`, node],
    guest: [`${type}/${vmid}`, vmid],
    storage: [`storage/${node}/${storage}`, storage],
  }[part] ?? ['root', 'Datacenter']
  const fields = FIELDS.map((field) => (field === type ? `=${id}` : ''))
  return {
    hash: `#v1:0:=${encodeURIComponent(object!)}:4:${fields.join(':')}`,
    title: `${name} > ${title}`,
  }
}
