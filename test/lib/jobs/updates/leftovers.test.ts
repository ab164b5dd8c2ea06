/** What Jarvis says about the versions that it leaves, and about nodes that might not boot. */
import * as assert from 'uvu/assert'
import { setAilment } from '../../../../lab/world/ailments.ts'
import { kernelOf } from '../../../../lab/world/kernels.ts'
import { publishPackage } from '../../../../lab/world/packages.ts'
import { days, hours } from '../../../../lib/base/clock.ts'
import { judgeInitrd } from '../../../../lib/cluster/boot/system.ts'
import { isUpToDate, parseSurvey, withLastRefresh } from '../../../../lib/jobs/updates/leftovers.ts'
import { selectionOf } from '../../../../lib/jobs/updates/schedule/selection.ts'
import { jobSuite } from '../../../support/job-scene.ts'

const { test, open } = jobSuite('what an update leaves')

const CURL = { name: 'curl', from: '1', to: '2' }
const run = async (s, tool, args) => s.ended((await s.call(tool, args)).data.job)

/** All versions were first seen at 0. */
const select = (kind, found, bounds = {}, now = 0) => {
  const looks = {
    of: (_, topic) => (topic === kind ? { at: 0, found } : undefined),
    versionOf: () => ({ seenAt: 0, triedIn: null }),
  }
  const services = { looks, probations: { all: () => [] }, clock: { now: () => now } }
  return selectionOf(services, {}, { guest: { vmid: 1 }, kind }, { waitDays: 0, ...bounds })
}

test('a version is due after all of its days, less an hour', () => {
  const dueAt = (now) => select('packages', { packages: [CURL] }, { waitDays: 3 }, now).due
  assert.equal([dueAt(days(3) - hours(1) - 1), dueAt(days(3) - hours(1))], [[], [CURL]])
})

test('an image with a migration needs a card that said so, and waits for that migration', () => {
  const waiting = ['app', 'migrate'].map((name) => ({ ...CURL, name, oneShots: ['p/migrate'] }))
  const dueWith = (outside, bounds) => select('images', { waiting, outside, left: [] }, bounds).due
  assert.equal(dueWith({}, {}), [])
  assert.equal(dueWith({}, { coversCompose: true }), waiting)
  assert.equal(dueWith({ migrate: ['It writes to a share.'] }, { coversCompose: true }), [])
})

test('a schedule names the packages, repositories and images that it leaves', () => {
  const kept = [{ ...CURL, name: 'db', reason: 'held' }]
  const broken = [
    { name: 'a', cause: 'changed' },
    { name: 'b', cause: 'down' },
  ]
  const found = { manager: 'apt', packages: [CURL], kept, broken }
  const { held, needsPerson } = select('packages', found, { packages: 'security' })
  assert.match(
    held.join(' '),
    /releaseinfo-change.*unhold db.*curl 2 .*only security.*b was left out/,
  )
  assert.equal(
    [needsPerson, select('packages', { ...found, broken: [] }).needsPerson],
    [true, false],
  )

  const left = ['project', 'shared', 'not-found', 'built'].map((reason) => ({
    reason,
    text: reason,
  }))
  left.push({ reason: 'labelled', text: 'outdated', isOutdated: true })
  assert.equal(select('images', { waiting: [], left }).held, [
    'project',
    'shared',
    'not-found',
    'outdated',
  ])
})

test('rehearsal, card and result name what is left, and never call the guest up to date', async () => {
  const s = await open()
  const [guest, args] = [s.world.guest(302), { vmids: [302] }]
  publishPackage(guest, { name: 'media', version: '2', whyKept: 'removal codec6' })
  guest.data = { ...guest.data, repositoryError: 'EXPKEYSIG' }
  const named = /signing key has expired.*media 2 is kept back.*codec6/
  assert.match((await run(s, 'guest_update_rehearse', args)).text, named)
  assert.match((await s.plan('guest_update', args)).plan.listings.at(-1).lines.join(' '), named)
  assert.match((await run(s, 'guest_update', args)).text, named)
  assert.match((await run(s, 'guest_update', args)).text, /has no update that Jarvis can.*media 2/)

  s.world.node('pve').waiting = [CURL, { ...CURL, name: 'zfs', whyKept: 'held' }]
  assert.match((await run(s, 'node_update', { nodes: ['pve'] })).text, 'zfs 2 is on hold')
  assert.match((await s.call('node_update', { nodes: ['pve'] })).text, 'On pve, zfs 2 is on hold')
})

test('a version above the chosen one is left, and a broken repository is remembered', () => {
  const { kept } = parseSurvey(`Inst curl [1] (2 Debian:13/stable [amd64])
architecture amd64
curl/stable 3 amd64 [upgradable from: 1]`)
  assert.equal(kept, [{ ...CURL, to: '3', reason: 'not-chosen' }])
  const broken = [{ name: 'vendor', cause: 'key' }]
  assert.equal(withLastRefresh({ kept: [] }, { kept: [], broken }).broken, broken)
})

test('while the next kernel is unknown, each one needs its initrd', () => {
  const isRefused = (next) => judgeInitrd('no-initrd 6.8', next).some(({ is }) => is === 'fault')
  assert.equal(['6.8', undefined, '6.9'].map(isRefused), [true, true, false])
})

test('after a module has not built, no tool reboots the node', async () => {
  const s = await open()
  setAilment(s.world.node('pve'), 'updates-waiting', true)
  s.world.node('pve').brokenModule = 'i915-sriov'
  const named = /pve might not boot.*module i915-sriov/
  assert.match((await run(s, 'node_update', { nodes: ['pve'] })).text, named)
  assert.match((await s.call('node_rolling_reboot', { nodes: ['pve'] })).text, named)
  assert.match((await s.call('node_reboot', { node: 'pve' })).text, named)
  assert.match((await s.plan('node_shutdown', { node: 'pve' })).plan.warnings.join(), named)
})

test('a node that breaks after the approval is not rebooted', async () => {
  const s = await open()
  const node = s.world.node('pve')
  setAilment(node, 'updates-waiting', true)
  const id = await s.runUntil('Install', 'node_update', { nodes: ['pve'] })
  assert.is(kernelOf(node).installed, '6.17.4-2-pve')
  node.brokenModule = 'i915-sriov'
  assert.match((await s.ended(id)).text, /pve might not boot.*still needs its reboot/)
  assert.is(kernelOf(node).running, '6.17.4-1-pve')
})

test('a guest with a broken repository is not up to date', () => {
  assert.ok(isUpToDate({ kept: [], broken: [] }))
  assert.not.ok(isUpToDate({ kept: [], broken: [{}] }))
})

test('an update in a form that apt may use one day does not pass for none', () => {
  const output = 'architecture amd64\ncurl 2 (upgradable from 1)\n'
  assert.throws(() => parseSurvey(output), /does not understand.*curl 2/)
})

test.run()
