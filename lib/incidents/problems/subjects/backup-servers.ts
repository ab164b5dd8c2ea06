/** Proxmox Backup Servers. Objects are `backup-server/NAME`, then `/DATASTORE` or `/KIND/JOB`. */

import { hours, minutes, seconds } from '../../../base/clock.ts'
import { count, dateTime, list, percent } from '../../../base/format.ts'
import { keyOf } from '../../../base/keys.ts'
import { harmless } from '../../../base/sanitize.ts'
import { tokenUser } from '../../../base/token-id.ts'
import { groupName, jobKinds, jobName, useText } from '../../../cluster/backups/words.ts'
import type {
  BackupServerState,
  Datastore,
  PbsJob,
  PbsReading,
} from '../../../cluster/pbs/types.ts'
import { shareOf } from '../../diagnosis/scene.ts'
import type { Repair } from '../../repairs/repair.ts'
import { advice, FACT, failure, lasting, STATE, subject } from '../define.ts'
import { type Manual, type Reasoned, sh } from '../manual.ts'
import { datastoreOf } from '../scene.ts'
import type { Assessment, Finding, ProblemRule, Scene } from '../types.ts'
import { reasonLine, sentenceLine, usedLine } from '../words.ts'

const OVERDUE_MS = hours(1)
const MOST_NAMED = 8

const partsOf = (object: string) => {
  const [, server = '', store = 'DATASTORE', id = 'JOB'] = object.split('/')
  return { server, store, job: { kind: jobKinds.find((kind) => kind === store) ?? 'gc', id } }
}

const serverOf = ({ backupServers = [] }: Scene, object: string) =>
  backupServers.find(({ name }) => name === partsOf(object).server)

const serverRule = (
  judge: (server: BackupServerState) => Assessment | undefined,
  sees: (server: BackupServerState) => boolean,
): ProblemRule => ({
  reads: 'backupServers',
  find: ({ backupServers = [] }) =>
    backupServers.flatMap((server) => {
      const found = judge(server)
      const object = keyOf('backup-server', server.name)
      return found
        ? { object, name: `Backup server ${server.name}`, severity: 'warn', ...found }
        : []
    }),
  sees(scene, object) {
    const server = serverOf(scene, object)
    return !server || sees(server)
  },
})

type Judged = Assessment & { object?: string; name?: string }
type Around = { scene: Scene; object: string; server: string; reading: PbsReading }

const isAvailable = ({ condition }: Datastore): boolean => condition === 'available'

/** Judges only what the last poll has read. A datastore that is not listed has not recovered. */
const storeRule = (
  judge: (store: Datastore, around: Around) => Judged[],
  sees: (store: Datastore) => boolean = isAvailable,
): ProblemRule => ({
  reads: 'backupServers',
  find: (scene) =>
    (scene.backupServers ?? []).flatMap(({ name: server, condition, reading }) =>
      (condition === 'online' ? reading!.datastores : []).flatMap((store) => {
        const object = keyOf('backup-server', server, store.name)
        const name = `Datastore ${store.name} on ${server}`
        return judge(store, { scene, object, server, reading: reading! }).map(
          (found): Finding => ({ object, name, severity: 'warn', ...found }),
        )
      }),
    ),
  sees(scene, object) {
    const server = serverOf(scene, object)
    const stores = server?.condition === 'online' ? server.reading!.datastores : []
    return stores.some((store) => store.name === partsOf(object).store && sees(store))
  },
})

const isRefusal = ({ failure }: BackupServerState): boolean =>
  ['unauthorized', 'forbidden', 'untrusted'].includes(failure?.kind ?? '')

const reasonOf = ({ failure }: BackupServerState) => ({
  evidence: [reasonLine(failure?.text ?? '')],
  nextStep: failure?.next ?? 'Read the log of its proxy.',
  cause: failure?.kind,
})

const unreachable = serverRule(
  (server) =>
    server.condition === 'failing' && !isRefusal(server)
      ? { says: 'does not answer', severity: 'crit', ...reasonOf(server) }
      : undefined,
  ({ condition }) => condition !== 'unread',
)

const refused = serverRule(
  (server) => {
    if (server.condition === 'failing' && isRefusal(server)) {
      const isPin = server.failure?.kind === 'untrusted'
      const says = isPin ? 'shows an untrusted certificate' : 'refuses the token of Jarvis'
      return { says, ...reasonOf(server) }
    }
    const { missing = [], datastores = [] } = server.condition === 'online' ? server.reading! : {}
    const lacks = [
      ...missing,
      ...datastores
        .filter(({ condition }) => condition === 'no-rights')
        .map(({ name }) => ({ path: `/datastore/${name}`, role: 'DatastoreAudit', hides: name })),
    ]
    if (lacks.length === 0) return undefined
    const grants = lacks.flatMap(({ path, role }) =>
      [tokenUser(server.tokenId), server.tokenId].map(
        (id) => sh`proxmox-backup-manager acl update ${path} ${role} --auth-id ${id}`,
      ),
    )
    return {
      says: `hides ${list(lacks.map(({ hides }) => hides))} from Jarvis`,
      evidence: lacks.map(({ path, role }) => ({ label: 'Missing', value: `${role} on ${path}` })),
      nextStep: 'Grant each role to both the user and the token.',
      command: grants.join('; '),
    }
  },
  ({ condition }) => condition === 'online',
)

const unreadable = storeRule(({ condition, why = '' }) =>
  condition === 'failing'
    ? [
        {
          says: 'cannot be read',
          severity: 'crit',
          evidence: [reasonLine(why)],
          nextStep: 'Check whether its disk or its share is there.',
        },
      ]
    : [],
)

/** Proxmox reports the use of a storage more often than the backup server is polled. */
const fullestUse = ({ use }: Datastore, { scene, object }: Around): Datastore['use'] => {
  let fullest = use
  for (const storage of scene.snapshot.storages) {
    const isOnIt = storage.condition === 'available' && datastoreOf(storage, scene)?.key === object
    if (isOnIt && (shareOf(storage.use) ?? 0) > (shareOf(fullest) ?? 1)) fullest = storage.use
  }
  return fullest
}

const full = storeRule((store, around) => {
  const { scene, object } = around
  const use = fullestUse(store, around)
  const { storageWarn, storageCrit } = scene.thresholds(object)
  const share = shareOf(use) ?? 0
  if (!use || store.isCache || share < storageWarn) return []
  return [
    {
      says: `is ${percent(share)} full`,
      severity: share >= storageCrit ? 'crit' : 'warn',
      evidence: [usedLine({ label: 'Used', value: useText(use) })],
      nextStep:
        'Run garbage collection. If that frees too little, prune old backups and run it again a day later.',
    },
  ]
})

const corrupt = storeRule(
  (store, { scene: { timeZone = 'UTC' } }) => {
    const groups = isAvailable(store) ? (store.contents?.groups ?? []) : []
    const bad = groups.flatMap(({ snapshots, ...group }) =>
      snapshots?.failed.length ? { ...snapshots, name: harmless(groupName(group)) } : [],
    )
    if (bad.length === 0) return []
    const total = bad.reduce((sum, { failed }) => sum + failed.length, 0)
    return [
      {
        says: `holds ${count(total, 'backup')} that failed verification`,
        severity: bad.some(({ newest }) => newest?.verification === 'failed') ? 'crit' : 'warn',
        evidence: bad.slice(0, MOST_NAMED).map(({ name, failed, complete }) => ({
          label: name,
          value: `${failed.length} of ${count(complete, 'backup')} failed, most recently that of ${dateTime(failed[0]!, timeZone)}`,
        })),
        nextStep:
          'Check the disks of the server, back these guests up again, and verify again. Do not delete the damaged backups yet, because a new backup may repair them.',
      },
    ]
  },
  (store) => isAvailable(store) && store.contents!.groups.every(({ snapshots }) => snapshots),
)

const jobRule = (judge: (job: PbsJob, around: Around) => Assessment | undefined): ProblemRule => {
  const onStore = storeRule((store, around) =>
    around.reading.jobs.flatMap((job) => {
      const found = job.store === store.name && isAvailable(store) && judge(job, around)
      const object = keyOf('backup-server', around.server, job.kind, job.id)
      return found ? { object, name: `The ${jobName(job)} on ${around.server}`, ...found } : []
    }),
  )
  return {
    ...onStore,
    sees(scene, object) {
      const { server, job } = partsOf(object)
      const { condition = 'online', reading } = serverOf(scene, object) ?? {}
      const known = reading?.jobs.find(({ kind, id }) => kind === job.kind && id === job.id)
      const store = job.kind === 'gc' ? job.id : known?.store
      // Deleting a job ends its incident, unless the job is only hidden from the token.
      if (store === undefined) return condition === 'online' && !reading?.missing.length
      return onStore.sees(scene, keyOf('backup-server', server, store))
    },
  }
}

const jobFailed = jobRule(({ last }) =>
  last && last.result !== 'ok'
    ? {
        says: last.result === 'failed' ? 'failed' : 'ended with warnings',
        severity: last.result === 'failed' ? 'warn' : 'info',
        since: last.at,
        evidence: [sentenceLine('Result', last.text)],
        nextStep: 'Read its log, remove the cause, and run it again.',
        command: last.upid && sh`proxmox-backup-manager task log ${harmless(last.upid, 400)}`,
      }
    : undefined,
)

const jobOverdue = jobRule(({ nextRun, isRunning, schedule = '' }, { reading, scene }) =>
  nextRun !== undefined && !isRunning && reading.at - nextRun > OVERDUE_MS
    ? {
        says: 'is overdue',
        evidence: [
          { label: 'Schedule', value: schedule },
          { label: 'Due', value: dateTime(nextRun, scene.timeZone ?? 'UTC') },
        ],
        nextStep: 'Check the clock of the server and the log of its proxy, which starts the jobs.',
      }
    : undefined,
)

const runJob: Repair = {
  name: 'run-backup-server-job',
  title: 'Run it now',
  when: 'A job of a backup server, or its garbage collection, has failed or is overdue.',
  tools: ['backup_server_run'],
  steps({ object }) {
    const { server, job } = partsOf(object)
    return [{ tool: 'backup_server_run', args: { server, ...job } }]
  },
  needsClick: true,
  onRealNode: 'yes',
}

const collect: Repair = {
  name: 'collect-garbage',
  title: 'Run garbage collection',
  phrase: [['run', 'garbage collection']],
  when: 'A datastore of a backup server is nearly full.',
  tools: ['backup_server_run'],
  steps({ object }) {
    const { server, store } = partsOf(object)
    return [{ tool: 'backup_server_run', args: { server, kind: 'gc', id: store } }]
  },
  overWithinMs: minutes(2),
  needsClick: true,
  onRealNode: 'in part: on a datastore that was not full',
}

const verifyAgain: Repair = {
  name: 'verify-backups-again',
  title: 'Verify again',
  when: 'Backups have failed verification. A newer backup may have replaced the damaged chunks.',
  tools: ['backup_server_verify'],
  steps({ object }) {
    const { server, store } = partsOf(object)
    return [{ tool: 'backup_server_verify', args: { server, datastore: store } }]
  },
  needsClick: true,
  onRealNode: 'yes',
}

type Commands = (problem: Finding, store: string) => Manual['commands']

const onServer =
  (why: string, commands: Commands): Reasoned =>
  ({ problem }) => {
    const { server, store } = partsOf(problem.object)
    return { why, commands: commands(problem, store), on: server, tab: undefined }
  }

const PROXY_LOG = ['Read the log of its proxy', 'journalctl -u proxmox-backup-proxy -n 50'] as const

const accessCommands: Commands = ({ command, cause }) => {
  if (command) return [['Grant the missing roles', command]]
  return cause === 'untrusted'
    ? [['Show its fingerprint', 'proxmox-backup-manager cert info']]
    : [['See whether the token exists', 'proxmox-backup-manager user list-tokens USER']]
}

const jobByHand = onServer('Its log tells what has to change first.', ({ object, command }) => {
  const { kind, id } = partsOf(object).job
  const words = kind === 'gc' ? ['garbage-collection', 'start'] : [`${kind}-job`, 'run']
  return [
    command ? ['Read its log', command] : PROXY_LOG,
    ['Run it', sh`proxmox-backup-manager ${words[0]!} ${words[1]!} ${id}`],
  ]
})

/** More than two polls, so that a reboot is no alarm. */
const OUTAGE = lasting(seconds(150), seconds(20))

export const backupServerProblems = subject({
  'pbs.unreachable': failure('Backup server not reachable', unreachable, OUTAGE, {
    recovery: '{name} answers again',
    manual: onServer(
      'Jarvis cannot start it. If it is often off, set sleeps: true for it in jarvis.yaml.',
      () => [['See whether it runs', 'systemctl status proxmox-backup-proxy'], PROXY_LOG],
    ),
  }),
  'pbs.access': failure('Backup server refuses access', refused, FACT, {
    recovery: '{name} accepts Jarvis again',
    manual: onServer('Jarvis cannot give itself access.', accessCommands),
  }),
  'pbs.datastore-failing': failure('Datastore not readable', unreadable, OUTAGE, {
    recovery: '{name} can be read again',
    manual: onServer(
      'Jarvis does not mount or repair the disks of a backup server.',
      (_, store) => [
        ['See its path', sh`proxmox-backup-manager datastore show ${store}`],
        ['Look for errors of disks and shares', 'journalctl -k -p warning -n 50'],
      ],
    ),
  }),
  'pbs.verification-failed': failure('Backup failed verification', corrupt, STATE, {
    repair: verifyAgain,
    manual: onServer('Only you can tell whether a disk is failing.', (_, store) => [
      ['See the health of the disks', 'proxmox-backup-manager disk list'],
      ['Verify everything', sh`proxmox-backup-manager verify ${store} --ignore-verified false`],
    ]),
  }),
  'pbs.datastore-full': advice('Datastore full', full, lasting(0, minutes(2)), {
    recovery: '{name} has room again',
    repair: collect,
    manual: onServer('Only you know which backups are no longer needed.', (_, store) => [
      ['See what is kept', 'proxmox-backup-manager prune-job list'],
      ['Free what was pruned', sh`proxmox-backup-manager garbage-collection start ${store}`],
    ]),
  }),
  'pbs.job-failed': failure('Backup server job failed', jobFailed, STATE, {
    recovery: '{name} no longer fails',
    repair: runJob,
    manual: jobByHand,
  }),
  // A server that has slept starts its late jobs within a minute.
  'pbs.job-overdue': advice(
    'Backup server job overdue',
    jobOverdue,
    lasting(minutes(5), seconds(20)),
    {
      recovery: '{name} is no longer overdue',
      repair: runJob,
      manual: jobByHand,
    },
  ),
})
