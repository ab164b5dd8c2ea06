/** Problems inside guests, from recordings of real containers and in the simulated cluster. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { insideOf } from '../../../../lab/world/insides.ts'
import { hardwareOf } from '../../../../lib/cluster/guest-inventory.ts'
import { listMountFaults } from '../../../../lib/cluster/inside/faults.ts'
import { selectApplications } from '../../../../lib/cluster/inside/node-units.ts'
import { parseLook } from '../../../../lib/cluster/inside/parse.ts'
import type { Inside } from '../../../../lib/cluster/inside/types.ts'
import { lookForProblems } from '../../../../lib/incidents/problems/problems.ts'
import type { Scene } from '../../../../lib/incidents/problems/types.ts'
import { type Facts, probed, sceneOf } from '../../../support/incidents.ts'
import { recorded } from '../../../support/recordings.ts'
import { calmEvening } from '../../../support/snapshots.ts'
import { openTestJarvis, type TestJarvis } from '../../../support/test-jarvis.ts'
import { until } from '../../../support/until.ts'

const inside = suite<{ jarvis?: TestJarvis | undefined }>('problems inside guests')
inside.after.each(async (t) => {
  await t.jarvis?.close()
  t.jarvis = undefined
})

const [CONTAINER, VM] = [303, 103]
const KINDS =
  /^(?:guest\.(?:unit-failed|docker-loop|filesystem|no-nesting|many-problems)|container\.loop)$/
const read = (name: string) => parseLook(recorded(`inside/${name}`), 0)
const judge = (
  look: Inside | undefined,
  vmid = CONTAINER,
  facts: Facts = {},
  scene: Partial<Scene> = {},
) => {
  const more = {
    inside: (key: string) => (key === `guest/${vmid}` ? look : undefined),
    probes: probed(facts),
  }
  const { problems, isOver } = lookForProblems(sceneOf(calmEvening(), { ...more, ...scene }))
  return { isOver, found: problems.filter(({ kind }) => KINDS.test(kind)) }
}

inside('a killed service is repaired, a failed job waits, and a loop has its exit code', () => {
  assert.equal(judge(read('debian-calm')).found, [])
  assert.equal(
    judge(read('debian-faults')).found.map((p) => [p.id, p.mayRepair, p.evidence.at(-1)?.value]),
    [
      ['guest.unit-failed guest/303 dnsmasq.service', undefined, '9'],
      ['guest.unit-failed guest/303 backup.service', false, '1'],
      ['guest.docker-loop guest/303 crasher', undefined, '3'],
      ['guest.docker-loop guest/303 slow-crasher', undefined, undefined],
    ],
  )
})

inside('units that cannot work in a container count only in a VM', () => {
  const names = ['systemd-networkd-wait-online', 'getty@tty1', 'chrony', 'systemd-modules-load']
  const units = names.map((name) => ({ name: `${name}.service`, state: 'failed' as const }))
  const look = { ...read('debian-calm'), units }
  assert.equal(judge(look).found, [])
  assert.equal(
    judge(look, VM).found.map(({ detail }) => detail),
    ['chrony.service', 'systemd-modules-load.service'],
  )
})

inside('a service that may have been stopped on purpose waits for a click', () => {
  const end = { result: 'exit-code', status: 143, isOneShot: false, isEnabled: true }
  const units = [{ name: 'minecraft.service', state: 'failed' as const, end }]
  assert.is(judge({ ...read('debian-calm'), units }).found[0]?.mayRepair, false)
})

const failing = (names: string[], status: number) =>
  names.map((name) => ({
    name: `${name}.service`,
    state: 'failed' as const,
    end: { result: 'exit-code', status, isOneShot: false, isEnabled: true },
  }))
const openAre = (...ids: string[]) => ({
  sinceOf: (id: string) => (ids.includes(id) ? 1 : undefined),
})
const SYSTEMD = [
  'journald',
  'networkd',
  'network-generator',
  'sysusers',
  'tmpfiles-setup',
  'tmpfiles-setup-dev',
].map((name) => `systemd-${name}`)
const withoutNesting = (status = 1): Inside => ({
  ...read('debian-calm'),
  units: [...failing(SYSTEMD, 243), ...failing(['vaultwarden'], status)],
})

inside('a container without nesting is one incident, and its application has another', () => {
  assert.equal(
    judge(withoutNesting()).found.map(({ says }) => says),
    [
      'needs the feature "nesting": 6 services of systemd cannot start without it',
      'has a failed service (vaultwarden.service)',
    ],
  )
  const sandboxed = judge(withoutNesting(226)).found[1]!
  assert.match(sandboxed.nextStep!, 'Enable nesting')
  assert.is(sandboxed.mayRepair, false)
})

inside('nesting is not blamed in a VM, or where it is on, except until the reboot', () => {
  const first = (vmid: number, scene = {}) =>
    judge(withoutNesting(), vmid, {}, scene).found[0]?.kind
  const hasNesting = () => true
  assert.is(first(VM), 'guest.unit-failed')
  assert.is(first(CONTAINER, { hasNesting }), 'guest.unit-failed')
  assert.is(
    first(CONTAINER, { hasNesting, ...openAre('guest.no-nesting guest/303') }),
    'guest.no-nesting',
  )
})

inside('an open incident of a unit of systemd stays until the unit works', () => {
  const id = 'guest.unit-failed guest/303 systemd-journald.service'
  assert.is(judge(withoutNesting(), CONTAINER, {}, openAre(id)).found[1]?.id, id)
})

inside('services beyond the limit are named, and take no place of an open incident', () => {
  const look = { ...read('debian-calm'), units: failing([...'abcdefg'], 1) }
  const { found } = judge(look, CONTAINER, {}, openAre('guest.unit-failed guest/303 g.service'))
  assert.equal(
    found.slice(0, 5).map(({ detail }) => detail?.[0]),
    [...'gabcd'],
  )
  assert.equal(
    found.slice(5).map(({ says, evidence }) => [says, evidence[0]?.value]),
    [['has more than 5 failed services', 'e.service, f.service']],
  )
})

inside('loops beyond the limit of a container host are named', () => {
  const nas = [...'abcdefg'].map((name) => ({ name, state: 'restarting', isLooping: true }))
  const { found } = judge(undefined, VM, { hostContainers: { nas } })
  assert.equal([found.length, found.at(-1)?.says], [5, 'is in a restart loop, like f, g'])
})

inside(
  'a container that has been unhealthy since its first hour is never restarted unasked',
  () => {
    const find = (isYoung, open) => {
      const probes = probed({
        hostContainers: { nas: [{ name: 'kuma', state: 'running', health: 'unhealthy', isYoung }] },
      })
      const { problems } = lookForProblems(sceneOf(calmEvening(), { probes, openOn: () => open }))
      return problems.find(({ kind }) => kind === 'container.unhealthy')
    }
    const young = find(true, [])
    assert.equal(
      [young, find(false, [young]), find(false, [])].map(({ mayRepair }) => mayRepair),
      [false, false, undefined],
    )
  },
)

inside('a full data disk and one without inodes are named', () => {
  assert.equal(
    judge(read('busybox')).found.map(({ says, severity }) => [says, severity]),
    [
      ['has a file system that is 100 % full (/srv/my_data)', 'crit'],
      ['has too many files on /srv/mail: 100 % of its inodes are used', 'crit'],
    ],
  )
})

inside('the space of a root counts only in a VM, its inodes also in a container', () => {
  const look = read('busybox')
  const causes = (at: number, vmid: number) =>
    judge({ ...look, fileSystems: [{ ...look.fileSystems![at]!, mount: '/' }] }, vmid).found.map(
      (p) => p.cause,
    )
  assert.equal(
    [causes(1, CONTAINER), causes(1, VM), causes(2, CONTAINER)],
    [[], ['volume'], ['inodes']],
  )
})

inside(
  'a full volume can be enlarged, but not a folder of the node or a volume on a full pool',
  () => {
    const total = 7 * 2 ** 30
    const look = {
      ...read('busybox'),
      fileSystems: [{ mount: '/srv', bytes: { used: total, total } }],
    }
    const snapshot = calmEvening()
    snapshot.storages.push({ ...snapshot.storages[0]!, storage: 'tank', plugin: 'zfspool' })
    const causeWith = (mp0: string) =>
      judge(look, CONTAINER, {}, { snapshot, hardwareOf: () => hardwareOf('lxc', { mp0 }) })
        .found[0]?.cause
    assert.is(causeWith('tank:subvol-303-disk-1,mp=/srv/,size=7G'), 'volume')
    assert.is(causeWith('local-lvm:vm-303-disk-1,mp=/srv,size=8G'), 'volume')
    assert.is(causeWith('tank:subvol-303-disk-1,mp=/srv,size=8G'), 'pool-full')
    assert.is(causeWith('/tank/share,mp=/srv'), 'space')
  },
)

inside('a container keeps its incident when its crash becomes a loop, or the reverse', () => {
  const look = read('debian-faults')
  const looping = look.containers![0]!
  const end = { isByHand: false, hasPolicy: true, ports: [] }
  const crashed = { ...looping, isLooping: false, state: 'exited', wasRunning: true, end }
  for (const kind of ['guest.docker-down', 'guest.docker-loop'])
    for (const container of [looping, crashed]) {
      const id = `${kind} guest/303 crasher`
      const scene = sceneOf(calmEvening(), {
        inside: (key) =>
          key === `guest/${CONTAINER}` ? { ...look, containers: [container] } : undefined,
        sinceOf: (other) => (other === id ? 1 : undefined),
      })
      const ids = lookForProblems(scene).problems.map((one) => one.id)
      assert.ok(ids.includes(id), `${id} while ${container.state}`)
    }
})

inside('no answer does not end a loop', () => {
  const isOver = (look?: Inside) =>
    judge(look).isOver({ kind: 'guest.docker-loop', object: 'guest/303' })
  assert.equal(
    [isOver(), isOver(read('docker-hangs')), isOver(read('debian-calm'))],
    [false, false, true],
  )
})

inside('a loop on a container host is reported once, also if the host is a guest', () => {
  const look = read('debian-faults')
  const facts = { hostContainers: { nas: look.containers!.slice(0, 1) } }
  const loops = (seen?: Inside) =>
    judge(seen, VM, facts).found.flatMap(({ id }) => (/[/ ]crasher$/.test(id) ? [id] : []))
  assert.equal(loops(), ['container.loop container/nas/crasher'])
  assert.equal(loops(look), ['guest.docker-loop guest/103 crasher'])
})

inside('a loop on a node keeps its open incident and the runbook of its owner', () => {
  const look = read('debian-faults')
  const facts = { hostContainers: { pve: look.containers!.slice(0, 1) } }
  const id = 'container.loop container/pve/crasher'
  const inside = (key: string) => (key === 'node/pve' ? look : undefined)
  const loops = (scene: Partial<Scene>) =>
    judge(undefined, VM, facts, { inside, ...scene }).found.map((one) => one.id)
  assert.equal(loops({}), [])
  assert.equal(loops({ sinceOf: (other) => (other === id ? 1 : undefined) }), [id])
  assert.equal(loops({ hasOwnRunbook: ({ kind }) => kind === 'container.loop' }), [id])
})

inside('the mute of a loop on a container host also holds for the loop on its node', () => {
  const look = read('debian-faults')
  const facts = { hostContainers: { pve: look.containers!.slice(0, 1) } }
  const inside = (key: string) => (key === 'node/pve' ? look : undefined)
  const isFound = (muted: string) => {
    const isMuted = ({ kind, object }) => kind === 'container.loop' && object === muted
    const scene = sceneOf(calmEvening(), { probes: probed(facts), inside, isMuted })
    const { problems } = lookForProblems(scene)
    return problems.some(({ id }) => id === 'node.docker-loop node/pve crasher')
  }
  assert.equal([isFound('container/pve/other'), isFound('container/pve/crasher')], [true, false])
})

inside('a unit of a node in a restart loop has not failed', () => {
  const look = read('debian-faults')
  look.units!.find(({ name }) => name === 'dnsmasq.service')!.state = 'activating'
  const scene = sceneOf(calmEvening(), { inside: (key) => (key === 'node/pve' ? look : undefined) })
  const found = lookForProblems(scene).found.filter(({ kind }) => kind === 'service.failed')
  assert.equal(
    Object.fromEntries(found.map(({ detail, hasNotFailed }) => [detail, hasNotFailed])),
    { 'dnsmasq.service': true, 'backup.service': false },
  )
})

inside('only a mount that has failed with it keeps a unit of a node from its start', () => {
  const look = { ...read('debian-faults'), missingMounts: [{ path: '/mnt/usb', isDevice: true }] }
  const findRestraint = (since: number | undefined) => {
    const scene = sceneOf(calmEvening(), {
      inside: (key) => (key === 'node/pve' ? look : undefined),
      sinceOf: (id) => (id === 'mount.failed node/pve /mnt/usb' ? since : undefined),
    })
    const { found } = lookForProblems(scene)
    return found.find(({ detail }) => detail === 'dnsmasq.service')!.outage!.restraint
  }
  assert.equal([findRestraint(undefined), findRestraint(1)], ['lacks-mount', undefined])
})

inside('the full disk of a container is no fault of the applications on its node', () => {
  const bytes = { used: 8, total: 8 }
  const fileSystems = ['/rpool/data/subvol-101-disk-0', '/tank'].map((mount) => ({ mount, bytes }))
  const look = selectApplications({ ...read('debian-calm'), fileSystems })
  assert.equal(listMountFaults(look, 'node'), [{ path: '/tank', is: 'full' }])
})

inside('at level 3, the runbook restarts a failed unit without asking', async (t) => {
  const jarvis = await openTestJarvis({
    probes: 'all',
    ssh: true,
    inside: true,
    repairs: true,
    safety: { level: 3 },
  })
  t.jarvis = jarvis
  const insides = jarvis.services.sites.home.insides!
  await insides.look(`guest/${CONTAINER}`)
  jarvis.lab.scenarios.on('unit-failed', '303')
  await insides.look(`guest/${CONTAINER}`)
  await until(
    () => jarvis.news.some(({ kind }) => kind === 'incident.repaired'),
    'it is repaired',
    120_000,
  )
  const { state, runs } = insideOf(jarvis.lab.world.guest(CONTAINER)!).units[0]!
  assert.equal([state, runs, jarvis.safety.approvals.waiting()], ['active', 2, []])
})

inside('the container host of the lab is read', async (t) => {
  t.jarvis = await openTestJarvis({ probes: 'all', ssh: true })
  const { probes } = t.jarvis.cluster
  await until(() => probes.cluster('hostContainers').isKnown)
  const found = probes.cluster('hostContainers')
  assert.is(
    found.isKnown && found.value.docker?.length,
    t.jarvis.lab.world.docker.containers.length,
  )
})

inside.run()
