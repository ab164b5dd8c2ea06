/**
 * The rules for questions without a model: object, required words and optional words. Any other
 * word means that the rule does not apply.
 */
import type { GuestState, NodeState, StorageState } from '../../cluster/state/types.ts'
import type { Risk } from '../../projects/types.ts'
import * as guests from './guests.ts'
import type { Tag } from './languages/en.ts'
import type { Subject } from './names.ts'
import * as nodes from './nodes.ts'
import type { IntentContext } from './saying.ts'
import * as stores from './stores.ts'
import * as whole from './whole.ts'

type Kind = GuestState['kind']
type AnswerText = string | undefined

export type IntentRule = {
  intent: string
  required: Tag[][]
  optional: Set<Tag>
  /** The answer contains text written by others, such as task errors or events. */
  tainted?: true
  answer(world: IntentContext, subjects: Subject[], kind: Kind | undefined): AnswerText
  of: string
}

type Words = { required: string; optional?: string; tainted?: true }

/** `needs`: every group is required; `a|b` means one of them. */
const rule = (
  intent: string,
  of: string,
  { required, optional = '', tainted }: Words,
  answer: IntentRule['answer'],
): IntentRule => ({
  intent,
  of,
  required: required.split(' ').map((group) => group.split('|') as Tag[]),
  optional: new Set([...required.split(/[ |]/), ...optional.split(' '), 'ask'] as Tag[]),
  answer,
  ...(tainted ? { tainted } : {}),
})

const all = (
  intent: string,
  words: Words,
  answer: (world: IntentContext, kind: Kind | undefined) => AnswerText,
) => rule(intent, '', words, (world, _, kind) => answer(world, kind))
const projects = (required: string, risk?: Risk) =>
  all(
    `projects-${risk ?? 'all'}`,
    { required, optional: 'project list which what where many any all is have', tainted: true },
    (world) => world.listProjects?.(risk),
  )
const node = (
  intent: string,
  words: Words,
  answer: (world: IntentContext, node: NodeState, kind: Kind | undefined) => AnswerText,
) =>
  rule(intent, 'node', words, (world, [s], kind) =>
    s?.kind === 'node' ? answer(world, s.node, kind) : undefined,
  )
const guest = (
  intent: string,
  words: Words,
  answer: (world: IntentContext, guest: GuestState) => AnswerText,
) =>
  rule(intent, 'guest', words, (world, [s]) =>
    s?.kind === 'guest' ? answer(world, s.guest) : undefined,
  )
const store = (
  intent: string,
  words: Words,
  answer: (world: IntentContext, stores: StorageState[]) => AnswerText,
) =>
  rule(intent, 'store', words, (world, [s]) =>
    s?.kind === 'store' ? answer(world, s.stores) : undefined,
  )

const KINDS = 'guest|vm|ct'
const kinds = 'guest vm ct'
const figure = 'what is how much use have'

export const rules: IntentRule[] = [
  all('overall', { required: 'status', optional: 'cluster is what how list all' }, whole.overall),
  all('overall', { required: 'cluster|all ok|up ask|is' }, whole.overall),
  all('overall', { required: 'cluster doing|how', optional: 'is doing how' }, whole.overall),
  all(
    'overall',
    { required: 'error any|list|ask|have', optional: 'is have cluster what any' },
    whole.overall,
  ),
  all(
    'quorum',
    { required: 'quorum', optional: 'cluster is have status up many all' },
    whole.quorum,
  ),
  all(
    'nodes',
    { required: 'node', optional: 'list all up runs off status how is which any many have' },
    nodes.nodesUp,
  ),
  all(
    'nodes-cpu',
    { required: 'cpu', optional: 'use what is cluster node all list' },
    nodes.nodesCpu,
  ),
  all(
    'nodes-memory',
    { required: 'memory use|node|all|free', optional: 'what is cluster all list how much' },
    nodes.nodesMemory,
  ),
  all(
    'nodes-heat',
    { required: 'temp', optional: 'node all list what is how cluster' },
    nodes.nodeTemperatures,
  ),
  all('hottest-node', { required: 'hottest node', optional: 'which what is' }, nodes.hottestNode),
  all(
    'hottest-node',
    { required: 'most temp', optional: 'which what is node have' },
    nodes.hottestNode,
  ),
  all(
    'busiest-node',
    { required: 'most cpu node', optional: 'which what is use have' },
    nodes.busiestNode,
  ),
  all('busiest-node', { required: 'busiest node', optional: 'which what is' }, nodes.busiestNode),
  all(
    'fullest-node',
    { required: 'most memory node', optional: 'which what is use have' },
    nodes.fullestNode,
  ),

  node('node-state', { required: 'up|runs|off is|ask', optional: 'node' }, nodes.nodeState),
  node('node-state', { required: 'status|doing', optional: 'is node how what' }, nodes.nodeState),
  node('node-state', { required: 'how is|doing', optional: 'node' }, nodes.nodeState),
  node('node-state', { required: 'error any', optional: 'is have node' }, nodes.nodeState),
  node('node-cpu', { required: 'cpu|cores', optional: `${figure} many node` }, nodes.nodeCpu),
  node(
    'node-memory',
    { required: 'memory', optional: `${figure} node free full` },
    nodes.nodeMemory,
  ),
  node(
    'node-disk',
    { required: 'disk full|use|free|space|much', optional: `${figure} node` },
    nodes.nodeDisk,
  ),
  node(
    'node-heat',
    { required: 'temp', optional: 'what which is how have node' },
    nodes.nodeTemperature,
  ),
  all(
    'nodes-uptime',
    { required: 'uptime node|all', optional: 'list all what is' },
    nodes.nodesUptime,
  ),
  all(
    'longest-node',
    { required: 'longest node up|runs', optional: 'which is have been' },
    nodes.longestNode,
  ),
  node('node-uptime', { required: 'uptime', optional: 'what is node' }, nodes.nodeUptime),
  node(
    'node-uptime',
    { required: 'long up|runs', optional: 'is have been node' },
    nodes.nodeUptime,
  ),
  node(
    'guests-running',
    { required: 'what|which runs', optional: 'is guest vm ct' },
    (w, n, kind) => guests.guestsRunning(w, { kind, node: n }),
  ),
  node(
    'guests-running',
    { required: `${KINDS} runs|up`, optional: 'which list any many is' },
    (w, n, kind) => guests.guestsRunning(w, { kind, node: n }),
  ),
  node(
    'guests-off',
    { required: `${KINDS} off`, optional: 'which list any many is' },
    (w, n, kind) => guests.guestsOff(w, { kind, node: n }),
  ),
  node(
    'guests',
    { required: `${KINDS} which|list|many|all`, optional: 'is all have' },
    (w, n, kind) => guests.guestsListed(w, { kind, node: n }),
  ),

  guest('guest-state', { required: 'up|runs|off is|ask', optional: kinds }, guests.guestState),
  guest(
    'guest-state',
    { required: 'status|doing', optional: `is how what ${kinds}` },
    guests.guestState,
  ),
  guest('guest-state', { required: 'how is|doing', optional: kinds }, guests.guestState),
  guest('guest-state', { required: 'runs|up', optional: kinds }, guests.guestState),
  guest('guest-state', { required: 'what is', optional: kinds }, guests.guestState),
  guest('guest-cpu', { required: 'cpu', optional: `${figure} ${kinds}` }, guests.guestCpu),
  guest(
    'guest-memory',
    { required: 'memory', optional: `${figure} ${kinds} free` },
    guests.guestMemory,
  ),
  guest('guest-uptime', { required: 'uptime', optional: `what is ${kinds}` }, guests.guestUptime),
  guest(
    'guest-uptime',
    { required: 'long up|runs', optional: `is have been ${kinds}` },
    guests.guestUptime,
  ),
  guest(
    'guest-place',
    { required: 'where', optional: `run runs is live ${kinds}` },
    guests.guestPlace,
  ),
  guest(
    'guest-place',
    { required: 'which node', optional: `run runs is live up ${kinds}` },
    guests.guestPlace,
  ),
  guest('guest-id', { required: 'id', optional: `what which is have ${kinds}` }, guests.guestId),
  guest(
    'guest-backup',
    { required: 'backup|done last', optional: `when was is what ${kinds}` },
    stores.guestBackup,
  ),
  guest(
    'guest-backup',
    { required: 'backup age', optional: `how is ${kinds}` },
    stores.guestBackup,
  ),
  guest(
    'guest-backup',
    { required: 'done when was', optional: `last ${kinds}` },
    stores.guestBackup,
  ),
  guest('guest-backup', { required: 'done is', optional: kinds }, stores.guestBackup),
  guest(
    'guest-backup',
    { required: 'backup|backups have|status', optional: `any ${kinds}` },
    stores.guestBackup,
  ),

  all('guests', { required: `${KINDS}`, optional: 'list all which many have is' }, (w, kind) =>
    guests.guestsListed(w, { kind }),
  ),
  all('guests', { required: `${KINDS} status`, optional: 'list all' }, (w, kind) =>
    guests.guestsListed(w, { kind }),
  ),
  all('guests-running', { required: `all ${KINDS} runs|up`, optional: 'is' }, (w, kind) =>
    guests.guestsAllRunning(w, { kind }),
  ),
  all('guests-running', { required: 'what is runs' }, (w) => guests.guestsRunning(w, {})),
  all(
    'guests-running',
    { required: `${KINDS} runs|up`, optional: 'which list any many is' },
    (w, kind) => guests.guestsRunning(w, { kind }),
  ),
  all(
    'guests-off',
    { required: `${KINDS} off`, optional: 'which list any many is all' },
    (w, kind) => guests.guestsOff(w, { kind }),
  ),
  all(
    'fullest-guest',
    { required: `${KINDS}|which most memory`, optional: `which what is use have ${kinds}` },
    (w, kind) => guests.fullestGuest(w, { kind }),
  ),
  all(
    'busiest-guest',
    { required: `${KINDS} most cpu`, optional: 'which what is use have' },
    (w, kind) => guests.busiestGuest(w, { kind }),
  ),
  all('busiest-guest', { required: `${KINDS} busiest`, optional: 'which what is' }, (w, kind) =>
    guests.busiestGuest(w, { kind }),
  ),

  store(
    'store-fill',
    { required: 'full|free|use|space|status|how', optional: `${figure} storage disk` },
    stores.storageUsage,
  ),
  rule(
    'store-fill',
    'node store',
    { required: 'full|free|use|space', optional: `${figure} storage disk node` },
    (w, subjects) => {
      const [n, s] = subjects
      return n?.kind === 'node' && s?.kind === 'store'
        ? stores.storageUsage(w, s.stores, n.node)
        : undefined
    },
  ),
  store('store-state', { required: 'up is|ask', optional: 'storage' }, stores.storageState),
  store(
    'store-forecast',
    { required: 'when will full', optional: 'storage' },
    stores.storageForecast,
  ),
  all(
    'stores-fill',
    { required: 'storage', optional: 'use full free space list all status how much is have' },
    stores.allStorageUsage,
  ),
  all(
    'stores-fill',
    { required: 'space|disk free|use', optional: 'space disk how much is have what storage' },
    stores.allStorageUsage,
  ),
  all(
    'fullest-storage',
    { required: 'storage most full', optional: 'which is' },
    stores.fullestStorage,
  ),
  all(
    'backup-storage',
    { required: 'backup storage full|free|use|space', optional: 'how much is what full free' },
    stores.backupStorageUsage,
  ),
  store(
    'store-forecast',
    { required: 'long until full', optional: 'is will storage how' },
    stores.storageForecast,
  ),
  all(
    'stores-nearly-full',
    { required: 'nearly full storage|disk', optional: 'any which is' },
    stores.storagesNearlyFull,
  ),

  all(
    'without-backup',
    { required: `backup|backups|done no ${KINDS}`, optional: 'which have is' },
    stores.withoutBackup,
  ),
  all(
    'guests-backup',
    { required: 'backups', optional: 'list all status last' },
    stores.guestsBackup,
  ),
  all('guests-backup', { required: 'backups ok', optional: 'all is' }, stores.guestsBackup),
  all('guests-backup', { required: `${KINDS} done is`, optional: 'all' }, stores.guestsBackup),

  all(
    'tasks-running',
    { required: 'task runs|up', optional: 'what which is any many list all' },
    whole.tasksRunning,
  ),
  all(
    'tasks-failed',
    {
      required: 'task|what fail',
      optional: 'was any which what list is have all today task',
      tainted: true,
    },
    whole.tasksFailed,
  ),
  all(
    'events',
    { required: 'happen tonight', optional: 'what was any have is', tainted: true },
    (w) => whole.nightEvents(w, 'tonight'),
  ),
  all(
    'events',
    { required: 'happen night', optional: 'what was any have is', tainted: true },
    (w) => whole.nightEvents(w, 'night'),
  ),
  all(
    'events',
    { required: 'happen today', optional: 'what was any have is', tainted: true },
    whole.todayEvents,
  ),
  all(
    'events',
    { required: 'happen hour', optional: 'what was any have is', tainted: true },
    whole.hourEvents,
  ),

  all(
    'costs',
    { required: 'cost', optional: 'what how much is was have you today month list' },
    (w) => w.describe?.('costs'),
  ),
  all('power', { required: 'wakeable', optional: 'which node is list' }, (w) =>
    w.describe?.('power'),
  ),
  all(
    'approvals',
    { required: 'approval', optional: 'what which any is wait list', tainted: true },
    (w) => w.describe?.('approvals'),
  ),
  all(
    'environments',
    {
      required: 'environment list|which|what|many|any',
      optional: 'all is have runs',
      tainted: true,
    },
    (w) => w.describe?.('environments'),
  ),
  all(
    'repairs',
    { required: 'repair', optional: 'what which any list was have you last today', tainted: true },
    (w) => w.describe?.('repairs'),
  ),
  projects('project'),
  projects('unpushed', 'unpushed'),
  projects('uncommitted', 'uncommitted'),
  projects('project no backup|backups', 'no-backup'),
  all('stop', { required: 'stopped' }, (w) => w.describe?.('stop')),
  all('level', { required: 'allowed' }, (w) => w.describe?.('level')),
]
