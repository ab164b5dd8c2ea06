/** Rules for a client, each against the simulated cluster, which misleads like the real one. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Lab, type LabOptions, startLab } from '../../../../lab/lab.ts'
import { seeded } from '../../../../lab/world/random.ts'
import { systemClock } from '../../../../lib/base/clock.ts'
import type { Token, TokenRole } from '../../../../lib/base/config/connections.ts'
import { silentLog } from '../../../../lib/base/log.ts'
import {
  createProxmox,
  type Proxmox,
  type ProxmoxOptions,
} from '../../../../lib/cluster/proxmox/client.ts'
import type { GuestRef } from '../../../../lib/cluster/proxmox/guests.ts'
import { placeOf } from '../../../../lib/cluster/proxmox/tls.ts'
import { loginByPassword } from '../../../../lib/startup/setup/first-connection.ts'
import { leapingClock } from '../../../lab/request.ts'
import { errorOf } from './client.ts'

const clientOf = (lab: Lab, needs: Partial<ProxmoxOptions> = {}) =>
  createProxmox({
    nodes: lab.nodes,
    ca: lab.ca,
    token: (role) => lab.tokens[role],
    clock: systemClock,
    log: silentLog,
    // These tests are not about time, and the simulated nodes share this process.
    timeouts: { read: 30_000, write: 30_000, witness: 30_000 },
    ...needs,
  })

const start = (options: LabOptions = {}) =>
  startLab({ clock: leapingClock(), random: seeded(3), ...options })
const only = (token: Token) => ({ token: (_: TokenRole) => token })

const vm: GuestRef = { node: 'agent1', kind: 'qemu', vmid: 100 }
const ct: GuestRef = { node: 'agent1', kind: 'lxc', vmid: 303 }

const inLab = suite<{ lab: Lab; px: Proxmox }>('proxmox in the lab')
inLab.before.each(async (t) => {
  t.lab = await start()
  t.px = clientOf(t.lab)
})
inLab.after.each(async (t) => {
  t.px.close()
  await t.lab.stop()
})

inLab('more than a hundred reads outlive their connections', async ({ px }) => {
  for (let i = 0; i < 120; i++) assert.is((await px.version()).major, 9)
})

inLab('lists have a fixed order', async ({ px }) => {
  const read = async () => {
    const { nodes, guests, storages } = await px.cluster.resources()
    const names = [
      nodes.map((n) => n.node),
      guests.map((g) => g.vmid),
      storages.map((s) => `${s.storage}/${s.node}`),
    ]
    return JSON.stringify([names, Object.keys(guests[0]!)])
  }
  const first = await read()
  for (let i = 0; i < 5; i++) assert.is(await read(), first)
})

inLab('a wrong token is explained, and the message contains no secret', async ({ lab }) => {
  for (const token of [{ ...lab.tokens.audit, secret: 'wrong-secret' }, lab.tokens.expired]) {
    const px = clientOf(lab, only(token))
    const error = await errorOf(px.version())
    assert.is(error.kind, 'unauthorized')
    assert.match(error.message, `does not accept the token ${token.id}`)
    assert.match(error.next ?? '', /pveum user token list/)
    assert.not.ok(`${error.message} ${error.next}`.includes(token.secret))
    px.close()
  }
})

inLab('a 401 that arrives after 3 s is still reported as such', async () => {
  const lab = await start({ clock: systemClock })
  // The product's own time limits, because they must outlast those 3 s.
  const px = clientOf(lab, { ...only({ ...lab.tokens.audit, secret: 'x' }), timeouts: {} })
  assert.is((await errorOf(px.version())).kind, 'unauthorized')
  px.close()
  await lab.stop()
})

inLab(
  'a token with few rights sees fewer rows and is told which right is missing',
  async ({ lab, px }) => {
    const narrow = clientOf(lab, only(lab.tokens.narrow))
    assert.equal(
      (await narrow.cluster.resources()).guests.map((g) => g.vmid),
      [303],
    )
    assert.ok((await px.cluster.resources()).guests.length > 1)
    const seen = await narrow.nodes.list()
    assert.is(seen.length, 4)
    assert.is(seen[0]!.cpu, undefined)
    const error = await errorOf(narrow.guests.stop(vm))
    assert.is(error.kind, 'forbidden')
    assert.match(error.message, /lacks VM\.PowerMgmt on \/vms\/100/)
    assert.match(
      error.next ?? '',
      /pveum role add Jarvis\.VM\.PowerMgmt .*pveum acl modify \/ .*--tokens 'ops@pve!narrow'/,
    )
    assert.is((await errorOf(narrow.cluster.status())).kind, 'forbidden')
    assert.ok((await narrow.permissions())['/vms/303']!['VM.PowerMgmt'])
    narrow.close()
  },
)

inLab(
  'an unknown guest, the wrong node and the wrong type are "not found", not a failure',
  async ({ px }) => {
    for (const ref of [
      { ...ct, vmid: 999 },
      { ...ct, node: 'pve' },
      { ...ct, kind: 'qemu' as const },
    ])
      assert.is((await errorOf(px.guests.status(ref))).kind, 'not-found')
    assert.is((await errorOf(px.nodes.storageContent('pve', 'nope'))).kind, 'not-found')
  },
)

inLab('every wrong parameter is named', async ({ px }) => {
  const error = await errorOf(px.get('/cluster/resources', { type: 'bogus', extra: 1 }))
  assert.is(error.kind, 'invalid')
  assert.equal(Object.keys(error.details ?? {}).sort(), ['extra', 'type'])
})

inLab('stop and start of a container, each followed to its end', async ({ px }) => {
  const told: string[] = []
  const stop = await px.guests.stop(ct, { onLine: (line) => told.push(line.t) })
  assert.is((await stop.outcome).result, 'ok')
  assert.is(told.at(-1), 'TASK OK')
  assert.is((await px.guests.status(ct)).status, 'stopped')
  assert.is((await errorOf(px.guests.stop(ct))).kind, 'conflict')
  assert.is((await (await px.guests.start(ct)).outcome).result, 'ok')
  assert.match((await errorOf(px.guests.start(ct))).message, /already running/)
})

inLab(
  'an impossible start returns 200 and a UPID; only the outcome shows the failure',
  async ({ px, lab }) => {
    const root = clientOf(lab, only(lab.tokens.root))
    for (const ref of [
      { ...ct, vmid: 999 },
      { ...ct, node: 'pve' },
    ]) {
      const write = await root.guests.start(ref)
      const outcome = await write.outcome
      assert.is(outcome.result, 'failed')
      assert.match(outcome.result === 'failed' ? outcome.text : '', /does not exist/)
    }
    await (await px.guests.start(vm)).outcome
    const again = await (await px.guests.start(vm)).outcome
    assert.match(again.result === 'failed' ? again.text : again.result, /already running/)
    root.close()
  },
)

inLab('a failed task reports the text of its last line', async ({ px, lab }) => {
  await (await px.guests.stop(vm)).outcome
  lab.scenarios.on('task-fails', 'qmstart')
  assert.equal(
    await (await px.guests.start(vm)).outcome.then((o) => [o.result, 'text' in o && o.text]),
    ['failed', 'start failed: QEMU exited with code 1'],
  )
})

inLab('a snapshot is created, listed, rolled back to and deleted', async ({ px, lab }) => {
  const ref = { node: 'pve', kind: 'lxc' as const, vmid: 302 }
  const root = clientOf(lab, only(lab.tokens.root))
  const done = async (write: Promise<{ outcome: Promise<{ result: string }> }>) =>
    (await (await write).outcome).result
  assert.is(await done(root.guests.snapshot(ref, { name: 'before', description: 'a & b' })), 'ok')
  const [snapshot] = (await px.guests.snapshots(ref)).filter((s) => s.name === 'before')
  assert.is(snapshot!.description, 'a & b')
  assert.is(await done(root.guests.rollback(ref, 'before')), 'ok')
  assert.is(await done(root.guests.deleteSnapshot(ref, 'before')), 'ok')
  assert.not.ok((await px.guests.snapshots(ref)).some((s) => s.name === 'before'))
  root.close()
})

inLab(
  'a container is migrated with a restart, backed up, cloned, and deleted',
  async ({ lab, px }) => {
    const done = async (write: Promise<{ outcome: Promise<{ result: string }> }>) =>
      (await (await write).outcome).result
    const how = { target: 'Home', running: true, targetStorage: 'local' }
    const root = clientOf(lab, only(lab.tokens.root))
    assert.is(await done(root.guests.migrate(ct, how)), 'ok')
    root.close()
    const there = { ...ct, node: 'Home' }
    assert.is((await px.guests.status(there)).status, 'running')
    const backup = { storage: 'cluster-backup', notes: 'by hand', protected: true }
    assert.is(await done(px.guests.backup(there, backup)), 'ok')
    // The audit token may not list backups.
    const list = px.nodes.storageContent('Home', 'cluster-backup', 'backup', { role: 'operate' })
    const made = (await list).filter((v) => v.vmid === ct.vmid)
    assert.equal(
      made.map((v) => [v.notes, v.protected]),
      [['by hand', true]],
    )
    const { volid } = made[0]!
    // Accepted, and refused in the task.
    assert.is(await done(px.nodes.deleteVolume('Home', 'cluster-backup', volid)), 'failed')
    await px.nodes.describeVolume('Home', 'cluster-backup', volid, { protected: false })
    assert.is(await done(px.nodes.deleteVolume('Home', 'cluster-backup', volid)), 'ok')
    assert.is((await errorOf(px.guests.destroy(there))).kind, 'conflict')
    assert.is(await done(px.guests.stop(there)), 'ok')
    assert.is(await done(px.guests.destroy(there)), 'ok')
    assert.is((await errorOf(px.guests.status(there))).kind, 'not-found')
  },
)

inLab(
  'a backup on the wrong node is reported as failed, although Proxmox says OK',
  async ({ px }) => {
    const wrong = await px.guests.backup({ ...ct, node: 'pve' }, { storage: 'cluster-backup' })
    assert.equal(await wrong.outcome, {
      result: 'failed',
      text: 'Nothing was backed up: guest 303 is not on node pve.',
    })
  },
)

inLab('only the token for environments can create a container', async ({ px, lab }) => {
  const request = {
    vmid: 500,
    template: 'local:vztmpl/debian-12-standard_12.12-1_amd64.tar.zst',
    hostname: 'dev',
    storage: 'nvme1',
    diskGiB: 8,
    cores: 2,
    memoryMiB: 1024,
    networks: ['name=eth0,bridge=vmbr0,ip=dhcp'],
    pool: 'environments',
  }
  const refused = await errorOf(px.guests.createContainer('agent1', request, { role: 'operate' }))
  assert.is(refused.kind, 'forbidden')
  const write = await px.guests.createContainer('agent1', request)
  assert.is((await write.outcome).result, 'ok')
  assert.is(lab.world.guest(500)!.name, 'dev')
  const again = await errorOf(px.guests.createContainer('pve', { ...request, storage: 'local' }))
  assert.is(again.message.includes('already exists'), true)
})

inLab('a command in a VM is started, waited for and reported once', async ({ px, lab }) => {
  const ref = { node: 'pve', kind: 'qemu' as const, vmid: 103 }
  assert.is((await errorOf(px.guests.exec(ref, ['hostname']))).kind, 'forbidden')
  const root = clientOf(lab, only(lab.tokens.root))
  const pid = await root.guests.exec(ref, ['sh', '-c', 'hostname; echo Menü öffnen; false'])
  // The clock of the simulated cluster advances only while a task runs.
  let run = await root.guests.execStatus(ref, pid)
  for (let i = 0; !run.exited && i < 50; i++) {
    await (await root.guests.suspend({ ...ref })).outcome
    await (await root.guests.resume({ ...ref })).outcome
    run = await root.guests.execStatus(ref, pid)
  }
  assert.equal(run, {
    exited: true,
    code: 1,
    signal: undefined,
    out: 'management\nMenü öffnen\n',
    err: '',
    truncated: false,
  })
  assert.is((await errorOf(root.guests.exec(ct, ['true']))).kind, 'invalid')
  root.close()
})

inLab('a service is restarted, and its state is read', async ({ px }) => {
  const write = await px.nodes.service('pve', 'pvestatd', 'restart')
  assert.is((await write.outcome).result, 'ok')
  const { service, state, active } = await px.nodes.serviceState('pve', 'pvestatd')
  assert.equal([service, state, active], ['pvestatd', 'running', 'active'])
})

inLab('a paused guest is shown in the status at once', async ({ px }) => {
  await (await px.guests.start(vm)).outcome
  assert.is((await (await px.guests.suspend(vm)).outcome).result, 'ok')
  const status = await px.guests.status(vm)
  assert.equal([status.status, status.qmp], ['running', 'paused'])
  assert.is((await (await px.guests.resume(vm)).outcome).result, 'ok')
  assert.is((await errorOf(px.guests.reset(ct))).kind, 'invalid')
})

inLab('short failures of the API are hidden from reads', async ({ px, lab }) => {
  lab.scenarios.on('api-flaps')
  for (let i = 0; i < 40; i++) assert.is((await px.version()).major, 9)
})

inLab(
  'if the entry node fails, another one is used, and the reason is reported',
  async ({ px, lab }) => {
    await px.cluster.status()
    const entry = px.reach.entry()
    lab.scenarios.on('node-down', entry, { settled: true })
    const status = await px.cluster.status()
    assert.is(status.nodes.find((n) => n.name === entry)!.online, false)
    assert.is.not(px.reach.entry(), entry)
    assert.equal(
      px.reach.broken().map((b) => b.node),
      [entry],
    )
  },
)

inLab(
  'an offline node: its guests still "run" in the list, it is not called, its history is read',
  async ({ px, lab }) => {
    await px.nodes.list()
    lab.scenarios.on('node-down', 'agent')
    const early = await errorOf(px.nodes.status('agent'))
    assert.is(early.kind, 'unreachable')
    assert.match(early.message, /Node agent does not answer.*595/)
    lab.scenarios.off('node-down')
    lab.scenarios.on('node-down', 'agent1', { settled: true })
    await px.cluster.status()
    assert.match((await errorOf(px.guests.config(ct))).message, /agent1 is offline/)
    assert.ok((await px.cluster.resources()).guests.some((g) => g.vmid === 303))
    assert.ok((await px.nodes.rrd('agent1', 'hour')).length > 0)
    assert.match(await px.nodes.wake('agent1'), /^([0-9A-F]{2}:){5}[0-9A-F]{2}$/)
  },
)

inLab('an unknown node is refused without a name lookup', async ({ px }) => {
  assert.is((await errorOf(px.nodes.status('pve9'))).kind, 'not-found')
  assert.is((await errorOf(px.guests.start({ ...ct, node: '-bad-' }))).kind, 'not-found')
})

inLab(
  'without quorum reads work, a start is a conflict, and the status reports it',
  async ({ px, lab }) => {
    lab.scenarios.on('no-quorum', undefined, { settled: true })
    const status = await px.cluster.status()
    assert.is(status.cluster!.quorate, false)
    const here = (await px.cluster.resources()).guests.find((g) =>
      status.nodes.some((n) => n.online && n.name === g.node),
    )!
    const ref = { node: here.node, kind: here.type, vmid: here.vmid }
    await px.guests.stop(ref).then(
      (w) => w.outcome,
      () => undefined,
    )
    const error = await errorOf(px.guests.start(ref))
    assert.is(error.kind, 'conflict')
    assert.match(error.message, /no quorum/)
  },
)

inLab('a standalone node is a cluster of one without a name', async () => {
  const lab = await start({ nodes: 1 })
  const px = clientOf(lab)
  const status = await px.cluster.status()
  assert.equal([status.cluster, status.nodes.length], [undefined, 1])
  assert.is((await px.nodes.list()).length, 1)
  px.close()
  await lab.stop()
})

inLab('fingerprints can replace the CA', async ({ lab }) => {
  const nodes = lab.nodes.map((node) => ({ ...node, fingerprint: lab.fingerprints[node.name]! }))
  const px = clientOf(lab, { nodes, ca: undefined })
  assert.is((await px.version()).major, 9)
  px.close()
})

inLab('the right password opens a session, a wrong one is refused', async ({ lab }) => {
  const { name, address } = lab.nodes[0]!
  const server = { place: placeOf(address), trust: { ca: lab.ca }, name, clock: systemClock }
  const logIn = (password: string) => loginByPassword(server, { user: 'root@pam', password })
  const session = await logIn('jarvis-lab')
  const config = '/nodes/pve/lxc/302/config'
  await session.call('PUT', config, { description: 'by a ticket' })
  const told = await session.call<{ description: string }>('GET', config)
  assert.is(told.description.trim(), 'by a ticket')
  session.close()
  assert.is((await errorOf(logIn('no'))).kind, 'unauthorized')
})

inLab('every method returns a valid answer', async ({ px, lab }) => {
  const root = clientOf(lab, only(lab.tokens.root))
  const node = 'pve'
  assert.ok((await root.cluster.tasks()) && (await root.cluster.log(5)))
  assert.ok((await root.cluster.nextid()) >= 100)
  await root.cluster.options()
  await root.cluster.backupJobs()
  await root.cluster.notBackedUp()
  await root.cluster.haStatus()
  assert.ok((await root.nodes.status(node)).memory.total > 0)
  assert.ok((await root.nodes.services(node)).some((s) => s.service === 'pveproxy'))
  assert.ok((await root.nodes.storages(node)).length > 0)
  assert.ok((await root.storages()).length > 0)
  const month = await root.nodes.storageRrd(node, 'local', 'month')
  assert.ok(month.length === 1440 && month.at(-1)!.used! > 0 && month.at(-1)!.total! > 0)
  assert.is((await root.cluster.votes()).get(node), 1)
  assert.ok((await root.nodes.certificates(node)).some((c) => c.filename === 'pve-root-ca.pem'))
  await root.nodes.network(node)
  await root.nodes.config(node)
  await root.nodes.disks(node)
  await root.nodes.tasks(node, { limit: 5, source: 'all' })
  await root.nodes.journal(node, { last: 5 })
  await root.nodes.templates(node, 'local')
  await root.nodes.storageStatus(node, 'local')
  assert.ok((await root.guests.list(node, 'lxc')).length > 0)
  assert.ok((await root.guests.rrd(ct, 'hour')).length > 0)
  assert.ok((await px.guests.interfaces(ct)).length > 0)
  assert.is((await (await root.nodes.service(node, 'pvestatd', 'restart')).outcome).result, 'ok')
  root.close()
})

inLab.run()
