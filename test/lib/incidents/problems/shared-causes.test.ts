/** A full or missing storage is one incident, however many readings show it. */
import * as assert from 'uvu/assert'
import { minutes, seconds } from '../../../../lib/base/clock.ts'
import type { BackupServerState } from '../../../../lib/cluster/pbs/types.ts'
import type { StorageState } from '../../../../lib/cluster/state/types.ts'
import type { ProblemSeverity, Scene } from '../../../../lib/incidents/problems/types.ts'
import { type Facts, probed, problemsIn } from '../../../support/incidents.ts'
import { calmEvening } from '../../../support/snapshots.ts'
import { type Stage, stageSuite } from '../../../support/stage.ts'

const { test, open } = stageSuite('shared causes', { probes: 'all' })

const DATASTORE = 'pbs.datastore-full backup-server/vault/main'
const STORAGE = 'storage.full storage/pbs'
const use = (used: number) => ({ used, total: 100 })

type Given = {
  storage?: Partial<StorageState>
  server?: Partial<BackupServerState>
  /** What the backup server said at its last poll. */
  polled?: number
  host?: string
  open?: Record<string, ProblemSeverity>
  facts?: Facts
  scene?: Partial<Scene>
  rootUsed?: number
}

const judge = ({ polled = 97, host = 'vault.lan', open = {}, ...given }: Given = {}) => {
  const snapshot = calmEvening()
  const storage: StorageState = {
    id: 'pbs',
    storage: 'pbs',
    nodes: ['pve'],
    shared: true,
    plugin: 'pbs',
    content: ['backup'],
    condition: 'available',
    use: use(97),
    ...given.storage,
  }
  snapshot.storages = [storage]
  snapshot.nodes = [{ ...snapshot.nodes[1]!, root: use(given.rootUsed ?? 10) }]
  const datastores = [
    { name: 'main', condition: 'available', use: use(polled), contents: { groups: [] } },
  ]
  const reading = { datastores, jobs: [], missing: [] }
  const server = {
    name: 'vault',
    address: 'vault.lan:8007',
    condition: 'online',
    reading,
    ...given.server,
  }
  const storageConfigs = [
    { storage: 'pbs', server: host, datastore: 'main', nodes: [] },
    { storage: 'thin', thinPool: 'pve/data', nodes: [] },
  ]
  return problemsIn(snapshot, {
    backupServers: [server as BackupServerState],
    probes: probed({ storageConfigs, ...given.facts } as Facts),
    severityOf: (id) => open[id],
    ...given.scene,
  }).filter(({ kind }) => /^(?:storage|pbs|pool)\.|^node\.disk/.test(kind))
}
const ids = (given?: Given): string[] => judge(given).map(({ id }) => id)

test('a full datastore lists its storage, also before the backup server is polled again', () => {
  for (const polled of [97, 40]) {
    const [problem, ...others] = judge({ polled })
    assert.equal([problem?.id, problem?.severity, others], [DATASTORE, 'crit', []])
    assert.equal(problem?.evidence.at(-1), {
      label: 'Same cause',
      value: 'Storage pbs is 97 % full.',
      sentence: 'Storage pbs is 97 % full.',
    })
  }
})

test('a server under another address is known by the size of its datastore', () => {
  assert.equal(ids({ host: '10.0.0.9' }), [DATASTORE])
  const other = { use: { used: 194, total: 200 } }
  assert.equal(ids({ host: '10.0.0.9', storage: other }), [STORAGE, DATASTORE])
})

test('a muted cause hides nothing', () => {
  const isMuted = ({ kind }: { kind: string }) => kind === 'pbs.datastore-full'
  assert.equal(ids({ scene: { isMuted } }), [STORAGE, DATASTORE])
})

test('an open incident is not merged away, and the cause keeps its runbook', () => {
  assert.equal(ids({ open: { [STORAGE]: 'crit' } }), [STORAGE, DATASTORE])
})

test('a backup server that is off is one incident with its storage', () => {
  const off: Given = {
    storage: { condition: 'inactive', why: 'not active' },
    server: { condition: 'failing' },
  }
  const [away, unreachable] = ['storage.away storage/pbs', 'pbs.unreachable backup-server/vault']
  assert.equal(ids(off), [away, unreachable], 'neither is reported yet')
  assert.equal(ids({ ...off, open: { [away]: 'crit' } }), [away])
  assert.equal(ids({ ...off, open: { [unreachable]: 'crit' } }), [unreachable])
})

test('a full thin pool and its storage are one incident, unless the later one is worse', () => {
  const [pool, storage] = ['pool.full node/pve pve/data', 'storage.full storage/pve/thin']
  const thin: Given = {
    polled: 10,
    storage: { id: 'pve/thin', storage: 'thin', plugin: 'lvmthin', shared: false },
    facts: { thinPools: [{ name: 'pve/data', data: 0.97, metadata: 0.96 }] },
  }
  assert.equal(ids(thin), [pool])
  const [first, ...others] = judge({ ...thin, open: { [storage]: 'crit' } })
  assert.equal([first?.id, others], [storage, []])
  assert.match(first!.evidence.at(-1)!.value, 'lvextend --poolmetadatasize')
  const warned = { ...thin, storage: { ...thin.storage, use: use(88) } }
  assert.equal(ids({ ...warned, open: { [storage]: 'warn' } }), [pool, storage])
})

test('a full root disk lists the storage on it, also while it clears', () => {
  const storage = { id: 'pve/local', storage: 'local', plugin: 'dir', shared: false }
  const disk = 'node.disk node/pve'
  assert.equal(ids({ polled: 10, storage, rootUsed: 97 }), [disk])
  assert.equal(ids({ polled: 10, storage, rootUsed: 50, open: { [disk]: 'crit' } }), [])
  assert.equal(ids({ polled: 10, storage, rootUsed: 75, open: { [disk]: 'info' } }), [disk])
})

const faults = ({ incidents }: Stage): string[] =>
  incidents.active().flatMap(({ kind, severity }) => (severity === 'info' ? [] : kind))

/** Proxmox lists the storage as available for minutes, so a listing in that time fails. */
const unplugBackupDisk = async () => {
  const stage = await open({ isIdle: true })
  await stage.pass(seconds(20))
  const before = faults(stage)
  stage.world.storage('usb-storage')!.unpluggedAt = stage.world.now()
  const guest = { node: 'pve', kind: 'lxc', vmid: 302 } as const
  await (await stage.proxmox.guests.backup(guest, { storage: 'cluster-backup' })).outcome
  await stage.pass(seconds(10))
  stage.bus.emit('action.finished', {
    tool: 'backup_job_add',
    target: 'cluster',
    label: '',
    by: '',
  } as never)
  await stage.pass(minutes(3))
  assert.ok(stage.cluster.snapshot().parts.backups.failure)
  return { stage, added: () => faults(stage).filter((kind) => !before.includes(kind)) }
}

test('an unplugged backup disk is one incident, and is listed again once it is back', async () => {
  const { stage, added } = await unplugBackupDisk()
  assert.equal(added(), ['storage.away'])
  const { evidence } = stage.incidents.problems().find(({ kind }) => kind === 'storage.away')!
  assert.is(evidence.at(-1)?.value, 'Jarvis cannot read the backups.')
  delete stage.world.storage('usb-storage')!.unpluggedAt
  await stage.pass(seconds(40))
  assert.not(stage.cluster.snapshot().parts.backups.failure)
  assert.equal(added(), [])
})

test.run()
