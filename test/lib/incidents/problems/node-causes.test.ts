/** A failed mount or a bridge without a port is one incident, with the guests that it affects. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes, seconds } from '../../../../lib/base/clock.ts'
import { paths } from '../../../../lib/base/urls.ts'
import { hardwareOf } from '../../../../lib/cluster/guest-inventory.ts'
import { END } from '../../../../lib/cluster/probes/command.ts'
import { failedUnits } from '../../../../lib/cluster/probes/commands/failed-units.ts'
import { bridgePorts } from '../../../../lib/cluster/proxmox/network/bridge-ports.ts'
import { recoveryMessage } from '../../../../lib/incidents/alerts/incident-messages.ts'
import { withCheckup } from '../../../../lib/incidents/problems/details/checkups.ts'
import { lookForProblems } from '../../../../lib/incidents/problems/problems.ts'
import { reasonLine } from '../../../../lib/incidents/problems/words.ts'
import { type CheckedDemo, openCheckedDemo } from '../../../support/checked-demo.ts'
import { type Facts, incidentOf, probed, problemsIn, sceneOf } from '../../../support/incidents.ts'
import { calmEvening } from '../../../support/snapshots.ts'

const test = suite<{ demo?: CheckedDemo }>('mounts and bridges of nodes')
test.after.each(async (t) => {
  await t.demo?.close()
  t.demo = undefined
})

const KINDS = ['mount.failed', 'bridge.no-port', 'service.failed', 'check.down']
const openIn = ({ incidents }: CheckedDemo) =>
  incidents.problems().filter(({ kind }) => KINDS.includes(kind))
/** A node of the demo runs hot now and then. */
const alertsOf = ({ received }: CheckedDemo) =>
  received.filter(({ subject }) => !subject.includes('too hot'))
const actionsIn = ({ tools }: CheckedDemo): string[] =>
  tools.since(0).map(({ tool, state }) => `${tool} ${state}`)

test('a failed mount names its container, and one click mounts it and reboots that', async (t) => {
  const demo = await openCheckedDemo({ level: 4, isProtected: false })
  t.demo = demo
  demo.scenarios.on('mount-failed', '303')
  await demo.pass(minutes(4))
  const [problem, ...others] = openIn(demo)
  assert.equal([problem?.id, others], ['mount.failed node/agent1 /mnt/nas', []])
  assert.equal(
    alertsOf(demo).map(({ subject }) => subject),
    ['agent1 has not mounted /mnt/nas, which 303 homeassistant uses'],
  )
  assert.match(alertsOf(demo)[0]!.text, 'This affects Home Assistant')
  assert.is(problem!.step?.button?.text, 'Mount /mnt/nas and reboot 303 homeassistant')
  assert.equal(actionsIn(demo), [])

  await demo.ask(paths.incidentRepair(problem!.incident, 'mount-again'), 'POST')
  await demo.pass(minutes(3))
  assert.equal(actionsIn(demo).sort(), ['guest_reboot done', 'mount_start done'])
  assert.equal(openIn(demo), [])
  assert.ok(demo.checks.list().every(({ status }) => status === 'up'))
  assert.is(alertsOf(demo).length, 2)
})

test('no container is rebooted if the mount fails again', async (t) => {
  const demo = await openCheckedDemo({ isProtected: false })
  t.demo = demo
  demo.scenarios.on('mount-failed', '303')
  demo.world.node('agent1')!.share!.isServerOff = true
  await demo.pass(minutes(4))
  await demo.ask(paths.incidentRepair(openIn(demo)[0]!.incident, 'mount-again'), 'POST')
  await demo.pass(minutes(2))
  assert.equal(actionsIn(demo), ['mount_start failed'])
  assert.is(openIn(demo)[0]?.kind, 'mount.failed')
})

test('a renamed card is one incident at once, and no guest is restarted', async (t) => {
  const demo = await openCheckedDemo({ level: 4, isProtected: false })
  t.demo = demo
  demo.scenarios.on('card-renamed', 'pve')
  await demo.pass(minutes(3))
  const [problem, ...others] = openIn(demo)
  assert.equal([problem?.id, problem?.severity, others], ['bridge.no-port node/pve', 'crit', []])
  assert.is(alertsOf(demo).length, 1)
  assert.match(alertsOf(demo)[0]!.text, /probably.* enp5s0/)
  assert.match(alertsOf(demo)[0]!.text, /This affects .*AdGuard/i)
  assert.equal(actionsIn(demo), [])
  demo.scenarios.off('card-renamed')
  assert.ok(await demo.pass(seconds(100), () => openIn(demo).length === 0))
})

const mountsOf = (units: string[], mp0: string) => {
  const output = `${JSON.stringify(units.map((unit) => ({ unit })))}\n${END}`
  const snapshot = calmEvening()
  const { node } = snapshot.guests.find(({ vmid }) => vmid === 303)!
  return problemsIn(snapshot, {
    probes: probed({ failedUnits: failedUnits.parse(output) }),
    hardwareOf: (vmid) => hardwareOf('lxc', vmid === 303 ? { mp0 } : {}),
  })
    .filter(({ kind, name }) => KINDS.includes(kind) && name === node)
    .map(({ kind, detail, severity, guests }) => [kind, detail, severity, guests])
}

test('a mount is critical only for a bind mount at or below it', () => {
  const used = [['mount.failed', '/mnt/nas', 'crit', [303]]]
  for (const mp0 of ['/mnt/nas,mp=/a', '/mnt/nas/photos/,mp=/a', 'mp=/a,volume=/mnt/nas/a'])
    assert.equal(mountsOf(['mnt-nas.mount'], mp0), used)
  for (const mp0 of ['/mnt/nas2,mp=/a', 'local-lvm:vm-303-disk-1,mp=/mnt/nas'])
    assert.equal(mountsOf(['mnt-nas.mount'], mp0), [['mount.failed', '/mnt/nas', 'warn', []]])
})

test('what somebody may have unmounted is not mounted unasked', () => {
  const findRight = (failedUnits: string[]) =>
    problemsIn(calmEvening(), {
      probes: probed({ failedUnits, fstabMounts: [{ path: '/mnt/nas', state: 'unmounted' }] }),
      hardwareOf: () => hardwareOf('lxc', { mp0: '/mnt/nas,mp=/a' }),
    }).find(({ kind }) => kind === 'mount.failed')!.mayRepair
  assert.equal([findRight([]), findRight(['mnt-nas.mount'])], [false, undefined])
})

test('a socket is no problem of its own while its service has an incident', () => {
  const listFailed = (open: string) =>
    problemsIn(calmEvening(), {
      probes: probed({ failedUnits: ['docker.socket'] }),
      sinceOf: (id) => (id.endsWith(open) ? 1 : undefined),
    }).filter(({ kind }) => kind === 'service.failed')
  assert.ok(listFailed(' other.service').length)
  assert.equal(listFailed(' docker.service'), [])
})

test('the incident of a socket is not over while its service has one', () => {
  const isOver = (open: string): boolean =>
    lookForProblems(
      sceneOf(calmEvening(), {
        probes: probed({ failedUnits: [] }),
        sinceOf: (id) => (id.endsWith(open) ? 1 : undefined),
      }),
    ).isOver({ kind: 'service.failed', object: 'node/agent1', detail: 'docker.socket' })
  assert.equal([isOver(' other.service'), isOver(' docker.service')], [true, false])
})

test('the path of a mount is read as systemd escapes it', () => {
  assert.equal(mountsOf(['mnt-my\\x2dnas-B\\xc3\\xbccher.mount'], '/mnt/my-nas/Bücher,mp=/a'), [
    ['mount.failed', '/mnt/my-nas/Bücher', 'crit', [303]],
  ])
})

const bridge = (ports: string) => ({ iface: 'vmbr1', type: 'bridge', bridge_ports: ports })
const card = (iface: string, more = {}) => ({ iface, type: 'eth', ...more })
const bond = { iface: 'bond0', type: 'bond', active: 1, slaves: 'enp4s0 enp6s0' }
const missingIn = (...rows: Record<string, unknown>[]): string[] =>
  bridgePorts(rows).withoutPort.flatMap(({ missing }) => missing)

test('a bridge has lost its port when none of the cards behind it exists', () => {
  assert.equal(missingIn(bridge('enp4s0'), card('enp4s0')), ['enp4s0'])
  assert.equal(missingIn(bridge('enp4s0')), ['enp4s0'])
  assert.equal(missingIn(bridge('enp4s0.20'), card('enp4s0')), ['enp4s0'])
  assert.equal(missingIn(bridge('bond0'), bond), ['enp4s0', 'enp6s0'])
  assert.equal(missingIn(bridge('bond0'), bond, card('enp6s0', { exists: 1 })), [])
  assert.equal(missingIn(bridge('bond0'), { ...bond, slaves: 'bond0' }), [])
})

test('a bridge without ports, or with a virtual or renamed one that works, is fine', () => {
  for (const ports of ['', 'none', 'tap0', 'regex eth.*'])
    assert.equal(missingIn(bridge(ports)), [])
  assert.equal(missingIn(bridge('eth0'), card('eth0', { active: 1 })), [])
  assert.equal(missingIn(bridge('enp4s0'), card('nic0', { exists: 1, altnames: ['enp4s0'] })), [])
})

test('only a card that exists and is not used is a guess', () => {
  const { unusedCards } = bridgePorts([
    bridge('enp4s0 eno1.5'),
    card('eno1', { exists: 1 }),
    card('eno2', { exists: 1, active: 1 }),
    card('enp4s0'),
    card('enp5s0', { exists: 1 }),
    card('wlp3s0', { exists: 1 }),
  ])
  assert.equal(unusedCards, ['enp5s0'])
})

test('a card behind a bridge is unpinned if it is named by its place', () => {
  const names = ['enp4s0', 'eno1', 'eth0', 'nic0', 'enx0050b6123456', 'lan0']
  const rows = [
    bridge(names.join(' ')),
    ...[...names, 'eno2'].map((name) => card(name, { exists: 1 })),
  ]
  assert.equal(bridgePorts(rows).unpinnedCards, ['enp4s0', 'eno1', 'eth0'])
})

test('without a reading, neither is over', () => {
  const isOver = (kind: 'mount.failed' | 'bridge.no-port', facts: Facts): boolean =>
    lookForProblems(sceneOf(calmEvening(), { probes: probed(facts) })).isOver({
      kind,
      object: 'node/pve',
    })
  assert.not.ok(isOver('mount.failed', { failedServices: [] }))
  assert.not.ok(isOver('bridge.no-port', {}))
  assert.not.ok(isOver('mount.failed', { failedUnits: [] }))
  assert.ok(isOver('mount.failed', { failedUnits: [], fstabMounts: [] }))
})

test('the alert about a pveproxy whose workers die quotes its log', () => {
  const line = "unable to open log file '/var/log/pveproxy/access.log' - Permission denied"
  const checkup = { faults: [{ cause: 'frozen', subject: 'pveproxy', line }] }
  const silent = { kind: 'node.api', object: 'node/pve', evidence: [reasonLine('no connection')] }
  const told = withCheckup(silent, sceneOf(calmEvening(), { probes: probed({ checkup }) }))
  assert.match(recoveryMessage({ ...incidentOf('pve'), evidence: told.evidence }, []).text, line)
})

test('a full disk of a node is a problem, unless it is the root disk or a storage', () => {
  const snapshot = calmEvening()
  const full = { used: 99e9, total: 100e9 }
  const fileSystems = ['/', '/mnt/films'].map((mount) => ({ mount, bytes: full }))
  const listFull = () =>
    lookForProblems(sceneOf(snapshot, { inside: () => ({ fileSystems, ports: [] }) }))
      .found.filter(({ kind, object }) => kind === 'node.filesystem' && object === 'node/pve')
      .map(({ detail, severity }) => `${detail} ${severity}`)
  assert.equal(listFull(), ['/mnt/films crit'])
  const storage = snapshot.storages.find(({ nodes }) => nodes.includes('pve'))
  storage.use = { used: 9e9, total: 10e9 }
  assert.equal(listFull(), ['/mnt/films crit'])
  storage.use = full
  assert.equal(listFull(), [])
})

const isOverWith = (kind: 'mount.failed' | 'service.failed', detail: string, facts: Facts) =>
  lookForProblems(sceneOf(calmEvening(), { probes: probed(facts) })).isOver({
    kind,
    object: 'node/pve',
    detail,
  })

test('a mount that hangs, or has only stopped trying, is not over', () => {
  for (const state of ['unknown', 'idle'] as const) {
    const fstabMounts = [{ path: '/mnt/nas/usb', state }]
    assert.not.ok(isOverWith('mount.failed', '/mnt/nas/usb', { failedUnits: [], fstabMounts }))
  }
})

test('noauto ends the incident of a mount only if no guest uses it', () => {
  const probes = probed({ failedUnits: [], fstabMounts: [{ path: '/mnt/usb', state: 'off' }] })
  const isOverFor = (bindMounts) => {
    const hardwareOf = () => ({ bindMounts, storages: [], disks: [] })
    const look = lookForProblems(sceneOf(calmEvening(), { probes, hardwareOf }))
    return look.isOver({ kind: 'mount.failed', object: 'node/pve', detail: '/mnt/usb' })
  }
  assert.equal([['/mnt/usb/films'], []].map(isOverFor), [false, true])
})

test('without SSH, the API ends only the failures of the services that it lists', () => {
  assert.ok(isOverWith('service.failed', 'postfix', { failedServices: [] }))
  assert.ok(isOverWith('service.failed', 'postfix.service', { failedServices: [] }))
  assert.not.ok(isOverWith('service.failed', 'zfs-import@tank.service', { failedServices: [] }))
  assert.ok(isOverWith('service.failed', 'zfs-import@tank.service', { failedUnits: [] }))
})

test('a bridge explains no check that gets an answer', async (t) => {
  const demo = await openCheckedDemo({ off: ['all'] })
  t.demo = demo
  demo.scenarios.on('card-renamed', 'pve')
  await demo.pass(minutes(3))
  const [problem] = openIn(demo)
  const state = demo.checks.list().find(({ check }) => check.guest === '302')!
  const servicesAt = (code: 'timeout' | 'refused') =>
    problemsIn(demo.cluster.snapshot(), {
      probes: demo.sites.home.cluster.probes,
      hardwareOf: demo.sites.home.inventory.of,
      checks: [{ ...state, last: { ...state.last!, code } }],
    }).find(({ id }) => id === problem!.id)!.services
  assert.equal([servicesAt('timeout'), servicesAt('refused')], [1, undefined])
})

test.run()
