/** What needs no real node: the refusals of the live drills, their judge, and what they may remove. */
import { writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { runbooks } from '../../lib/assistant/runbooks/registry.ts'
import { run, withFolder } from '../cli/driver.ts'
import type { Child } from './child.ts'
import { runLiveCommand } from './command.ts'
import { createFence, runbooksOff } from './fence.ts'
import {
  compareRestarts,
  findAlarm,
  findDisorder,
  findSurplus,
  findTrespasses,
  type LiveResult,
  ownersOfDisks,
} from './judge.ts'
import { cardsOf } from './network.ts'
import type { Job } from './observer.ts'
import { isOwnBackup, isOwnGuest, isOwnStorage, MARKER } from './ownership.ts'
import { removeGuests } from './pool.ts'
import { chooseDrills, liveDrills } from './schedule.ts'
import type { Target } from './target.ts'

const live = suite('live drills')

const drill = (argv: string[], root?: string) =>
  run(argv, { main: runLiveCommand, ...(root && { root }) })

live('without a cluster, or without an SSH key, it says what it needs', () =>
  withFolder(async (folder) => {
    const file = join(folder, 'other.yaml')
    writeFileSync(
      file,
      `cluster:
  nodes: [{ name: pve, address: "127.0.0.1:9", fingerprint: "${Array(32).fill('AB').join(':')}" }]
  tokens: [{ id: "a@pve!b", secret: x, roles: [audit, operate] }]`,
      { mode: 0o600 },
    )
    for (const more of [[], ['--config', file]]) {
      const { code, err } = await drill(['--yes', ...more], folder)
      assert.is(code, 2)
      assert.match(err, /need a real Proxmox node.*operate token.*SSH key/)
    }
  }),
)

live('drills that touch the node are refused without --disposable', async () => {
  const { code, err } = await drill(['qemu-killed', 'node-reset'])
  assert.is(code, 2)
  assert.match(err, /node-reset breaks the node itself.*--disposable NODE/s)
  assert.not.ok(chooseDrills([], false).some(({ touchesNode }) => touchesNode))
  assert.equal(chooseDrills([], true, true), liveDrills)
})

live('node-reset refuses a node that is a container, unless it has a command for it', () => {
  const { whyNot } = liveDrills.find(({ name }) => name === 'node-reset')
  assert.match(whyNot({ hasOwnKernel: false, canPowerOn: false }), '--reset-command')
  assert.not.ok(whyNot({ hasOwnKernel: false, canPowerOn: true }))
  assert.not.ok(whyNot({ hasOwnKernel: true, canPowerOn: false }))
})

live('drills that touch the other nodes are refused without --disposable-cluster', async () => {
  const { code, err } = await drill(['--disposable', 'pve', 'rolling-update'])
  assert.is(code, 2)
  assert.match(err, /rolling-update changes all nodes.*--disposable-cluster/s)
  assert.not.ok(chooseDrills([], true).some(({ touchesCluster }) => touchesCluster))
})

live('options of the simulator and of live drills are not mixed', async () => {
  assert.match((await run(['drill', '--disposable', 'pve'])).err, 'no option --disposable')
  assert.match((await drill(['--all'])).err, 'no option --all')
})

live('the list and the help need no cluster', async () => {
  assert.match((await drill(['--list'])).out, /^qemu-killed /m)
  assert.match((await drill(['--help'])).out, /^Usage: npm run test:real -- live .*--vm-image/ms)
})

live('only what has both the pool and the marker is removed', () => {
  const guest = { vmid: 990000, name: 'drill-a', pool: 'jarvis-drill', description: `${MARKER}\n` }
  assert.ok(isOwnGuest(guest))
  assert.not.ok(isOwnGuest({ ...guest, pool: 'jarvis' }))
  assert.not.ok(isOwnGuest({ ...guest, description: 'my database' }))
  const storage = {
    storage: 'jarvis-drill-7',
    type: 'dir',
    path: '/var/lib/jarvis-drill/jarvis-drill-7',
  }
  assert.ok(isOwnStorage(storage))
  assert.not.ok(isOwnStorage({ ...storage, path: '/var/lib/vz' }))
  assert.not.ok(isOwnStorage({ ...storage, storage: '..', path: '/var/lib/jarvis-drill/..' }))
  const backup = { volid: 'local:backup/a', vmid: 990000, notes: 'drill-a, by Jarvis' }
  assert.ok(isOwnBackup(backup, guest))
  assert.not.ok(isOwnBackup({ ...backup, notes: 'mail, by Jarvis' }, guest))
  assert.not.ok(isOwnBackup({ ...backup, vmid: 100 }, guest))
  assert.not.ok(isOwnBackup({ ...backup, notes: 'drill-a, by Jarvis; keep it' }, guest))
})

live('only the backups of its own guests lose their protection and are deleted', async () => {
  const saved = 'before a restore by Jarvis (protected until 2026-11-27 13:00:00)'
  const answers: Record<string, unknown> = {
    resources: [{ vmid: 990000, node: 'pve', type: 'lxc', pool: 'jarvis-drill' }],
    config: { hostname: 'drill-a', description: MARKER },
    current: { status: 'stopped' },
    storage: [{ storage: 'local', active: 1 }],
    content: [
      { volid: 'saved', vmid: 990000, notes: `drill-a, ${saved}`, protected: 1 },
      { volid: 'foreign', vmid: 990000, notes: `mail, ${saved}`, protected: 1 },
      { volid: 'plain', vmid: 990000, notes: 'drill-a, by Jarvis' },
    ],
  }
  const writes: unknown[] = []
  const target = {
    get: async (path: string) => answers[basename(path)],
    write: async (method: string, path: string, params?: object) =>
      void writes.push([method, basename(path), params]),
  } as Target
  assert.equal(await removeGuests(target), [])
  assert.equal(writes, [
    ['put', 'saved', { protected: 0 }],
    ['delete', 'saved', undefined],
    ['delete', 'plain', undefined],
    ['delete', '990000', { purge: 1 }],
  ])
})

live('an interrupted restore test leaves no copy of a guest of the drill', async () => {
  const copy =
    'Jarvis tries a backup with this copy, and deletes it. jarvis-copy-cb51fcdedf333b66\n'
  const guests = [
    { vmid: 100, name: 'drill-a', description: 'my database' },
    { vmid: 980000, name: 'mail', pool: 'jarvis-restore', description: copy },
    { vmid: 980001, name: 'drill-a', pool: 'jarvis-restore', description: copy },
    { vmid: 990000, name: 'drill-a', pool: 'jarvis-drill', description: MARKER },
  ]
  const deleted = []
  const target = {
    async get(path) {
      // A new guest has no name in this list until pvestatd has reported it.
      if (path === '/cluster/resources')
        return guests.map(({ vmid, pool }) => ({ vmid, pool, node: 'pve', type: 'lxc' }))
      if (path.endsWith('/config')) return guests.find(({ vmid }) => path.includes(`/${vmid}/`))
      return path.endsWith('/current') ? { status: 'stopped' } : []
    },
    write: async (_, path) => deleted.push(basename(path)),
    sh: async (script) => deleted.push(/pct destroy (\d+)$/.exec(script)[1]),
  }
  assert.equal(await removeGuests(target), [])
  assert.equal(deleted, ['980001', '990000'])
})

live('other guests and nodes are fenced once, and no runbook for a node is on', async () => {
  const posts: object[] = []
  const child = { json: async (_: string, body: object) => posts.push(body) } as Child
  const fence = createFence(child, 'pve1', new Set(['guest/990000']))
  const guests = [100, 990000].map((vmid) => ({ vmid, condition: 'running' }))
  for (const _ of [1, 2]) await fence({ guests, nodes: [{ name: 'pve1' }, { name: 'pve2' }] })
  assert.equal(posts, [
    { object: 'node/pve2', hours: 24 },
    { vmid: 100, allows: 'nothing', why: 'not part of the drill' },
  ])
  const on = runbooks.filter(({ name }) => !runbooksOff(false).includes(name))
  assert.equal(
    on.flatMap(({ tools }) => tools).filter((tool) => !tool.startsWith('guest_')),
    [],
  )
})

const job = (target: string): Job => ({
  ...{ id: 1, target, title: `Repair of ${target}`, state: 'done', text: null, steps: [] },
  started: new Date(5000).toISOString(),
})

live('an incident, an alert or a repair after an intended operation is an alarm', () => {
  const about = { object: 'guest/1', at: 5000 }
  const incident = {
    ...about,
    id: 1,
    times: 1,
    kind: 'guest.stopped',
    says: 'is off',
    severity: 'crit',
  }
  const none = { incidents: [], alerts: [], jobs: new Map() }
  const alerts = [{ ...about, id: 'a', topic: 'critical', subject: 'Off' }]
  for (const some of [
    { incidents: [incident] },
    { alerts },
    { jobs: new Map([[1, job('guest/1')]]) },
  ]) {
    assert.ok(findAlarm({ ...none, ...some }, ['guest/1'], 5000))
    assert.not.ok(findAlarm({ ...none, ...some }, ['guest/1'], 5001))
    assert.not.ok(findAlarm({ ...none, ...some }, ['guest/2'], 0))
  }
  assert.not.ok(findAlarm({ ...none, incidents: [incident] }, ['guest/1'], 0, true))
  assert.ok(findAlarm({ ...none, alerts }, ['guest/1'], 0, true))
})

live('messages come once and in order, and repairs stay within the drill', () => {
  const [cause, over] = [
    { topic: 'critical', subject: 'Off' },
    { topic: 'over', subject: 'Resolved' },
  ]
  assert.is(findDisorder([cause, over]), undefined)
  assert.is(findDisorder([cause, cause, over]), 'sent twice: Off')
  const warning = { ...cause, topic: 'warning' }
  assert.is(findDisorder([warning, cause, over]), undefined)
  assert.is(findDisorder([cause, warning, over]), 'sent twice: Off')
  assert.is(findDisorder([over, cause]), 'sent after the recovery: Off')
  const jobs = ['guest/1', 'guest.locked guest/1', 'service.failed node/pve cron'].map(job)
  assert.equal(findTrespasses(jobs, new Set(['guest/1'])), [
    'Repair of service.failed node/pve cron',
  ])
})

live('each crash is compared with the start by hand of its own guest', () => {
  const results = [
    [2, 10, 1],
    [30, 41, 9],
    [4, 30, 2],
    [5, undefined, 50],
  ].map(([byHandS, repairS, incidentS]) => ({ byHandS, repairS, incidentS }) as LiveResult)
  const medians = { crashes: 3, incidentS: 2, byHandS: 4, repairS: 30, extraS: 11 }
  assert.equal(compareRestarts(results), medians)
  assert.is(compareRestarts([]), undefined)
})

live('--network gives each guest an address of its own, and takes nothing else', async () => {
  assert.equal(cardsOf('vmbr0'), Array(3).fill('name=eth0,ip=dhcp,bridge=vmbr0'))
  assert.is(
    cardsOf('bridge=vmbr1, ip=10.0.0.9/24, gw=10.0.0.1')[2],
    'name=eth0,ip=10.0.0.11/24,bridge=vmbr1,gw=10.0.0.1',
  )
  const bad = ['', 'ip=dhcp', 'vmbr0;id', 'vmbr0,ip=10.0.0.253/24', 'vmbr0,ip=1/8', 'vmbr0,mtu=9']
  for (const typed of bad) assert.throws(() => cardsOf(typed), /--network/, typed)
  const { code, err } = await drill(['--network', 'vmbr0,ip=10.0.0.9'])
  assert.is(code, 2)
  assert.match(err, /invalid ip.*Examples/s)
})

live('a second incident or alert for one cause is a surplus', () => {
  const about = { object: 'guest/1', at: 5000 }
  const incident = { ...about, id: 1, kind: 'check.down', says: 'is down' }
  const alert = { ...about, topic: 'critical', subject: 'Down' }
  const surplus = (incidents, alerts) => findSurplus({ incidents, alerts }, ['guest/1'], 5000, 1)
  assert.not.ok(surplus([incident, incident], [alert, { ...alert, topic: 'over' }]))
  assert.match(surplus([incident, { ...incident, id: 2 }], []), 'two incidents')
  assert.match(surplus([incident], [alert, alert]), 'too many alerts')
})

live('the disks of its guest and those without a guest count, and no others', () => {
  const volumes = [
    { content: 'images', vmid: 101 },
    { content: 'rootdir', vmid: 990000 },
    { content: 'rootdir', vmid: 990000 },
    { content: 'rootdir', vmid: 100 },
    { content: 'backup', vmid: 102 },
    { content: 'vztmpl' },
  ]
  const guests = [{ vmid: 100 }, { vmid: 990000 }]
  assert.equal(ownersOfDisks(volumes, guests, 990000), [101, 990000, 990000])
})

live.run()
