/**
 * Every fault of the demo, from its first alert until it is resolved. Prints the clicks, approvals and
 * alerts of each. By default it plays faults of protected guests at level 3, where Jarvis asks most
 * often. `npm run test:real -- faults` plays all, also at level 4 and without protection. FAULTS is a pattern for `title (fix)`, and
 * ALERTS=1 prints the messages.
 */
import * as assert from 'uvu/assert'
import { ailments } from '../../lab/world/ailments.ts'
import { hours, minutes, seconds } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { type CheckedDemo, openCheckedDemo } from '../support/checked-demo.ts'
import { partOf } from '../support/sweeps.ts'
import { browserSuite } from './browser.ts'
import { type Effort, type Owner, openOwner } from './faults-owner.ts'

/**
 * `itself`: no click. `button`: Jarvis fixes it after a decision. `outside`: only the owner can remove
 * the cause, and does so after the alert. `no fault`: nothing is wrong that Jarvis could see.
 */
type Fix =
  | 'itself'
  | 'button'
  | 'outside'
  | 'outside, then button'
  | 'reboot, then button'
  | 'no fault'
type Fault = [name: string, target: string | undefined, fix: Fix]

/** Each runs on a protected guest, and on the same one without protection. */
const OF_GUESTS: Fault[] = [
  ['guest-crashed', '302', 'itself'],
  ['guest-killed', '302', 'itself'],
  ['guest-vanished', '302', 'button'],
  ['guest-powered-off', '302', 'no fault'],
  ['guest-halted', '103/io-error', 'itself'],
  ['guest-halted', '103/guest-panicked', 'itself'],
  ['stale-lock', '302', 'itself'],
  ['wrong-bridge', '302', 'button'],
  ['service-corrupt', '302', 'reboot, then button'],
  ['unit-failed', '302', 'itself'],
  ['service-hangs', '302', 'itself'],
  ['service-migrates', '302', 'outside'],
  ['firewall-drops', '302', 'outside'],
  ['disk-read-only', '302', 'outside'],
  ['docker-crashed', 'uptime-kuma', 'itself'],
  ['data-disk-full', '302', 'outside'],
  ['vm-disk-full', '103', 'button'],
  ['no-inodes', '302', 'outside'],
  ['docker-loop', 'uptime-kuma', 'outside'],
  ['backup-hangs', '103', 'button'],
]

const OF_CHANGES: Fault[] = [
  ['config-typo', '303', 'button'],
  ['updated-by-hand', '302', 'button'],
]

const OTHERS: Fault[] = [
  ...OF_CHANGES,
  ['node-down', 'agent1', 'itself'],
  ['no-quorum', 'agent1,agent', 'itself'],
  ['service-dead', 'agent/pvestatd', 'itself'],
  ['service-dead', 'agent/pvedaemon', 'itself'],
  ['service-dead', 'agent/pveproxy', 'itself'],
  ['pvestatd-hangs', 'agent', 'itself'],
  ['mount-failed', '303', 'button'],
  ['card-renamed', 'pve', 'outside'],
  ['storage-full', 'usb-storage', 'outside'],
  ['storage-unplugged', 'usb-storage', 'outside'],
  ['pool-ails', 'agent1/suspended', 'outside'],
  ['token-revoked', 'all', 'outside'],
  ['backup-truncated', '302', 'no fault'],
  ['update-breaks', '303', 'no fault'],
  ['image-breaks', '303', 'no fault'],
  ['task-fails', 'all', 'no fault'],
  ['slow-node', 'agent', 'no fault'],
  ['api-flaps', undefined, 'no fault'],
  ['pbs-down', undefined, 'outside'],
  ['pbs-token-revoked', undefined, 'outside'],
  ['pbs-datastore-full', undefined, 'button'],
  ['pbs-verify-fails', undefined, 'outside, then button'],
  ['pbs-sync-fails', undefined, 'outside, then button'],
]

const AILMENTS: Partial<Record<string, Fix>> = {
  'root-full': 'button',
  'pool-untrimmed': 'button',
  // Starting an arbitrary unit of a node, such as networking, can interrupt its guests.
  'service-failed': 'button',
  'log-large': 'button',
  'clock-wrong': 'button',
  'replication-fails': 'button',
  'certificate-old': 'button',
  'card-hangs': 'itself',
  'card-stuck': 'itself',
  'key-unreadable': 'button',
  'share-silent': 'button',
  'docker-blocks': 'button',
  'ports-loose': 'button',
  'usb-hidden': 'button',
  'ssh-passwords': 'button',
  'no-evidence': 'button',
}
const NEED_GUESTS = ['ports-loose', 'pool-untrimmed', 'metadata-full', 'replication-fails']
const OF_NODES: Fault[] = Object.keys(ailments).map((name) => [
  'node-ails',
  `${NEED_GUESTS.includes(name) ? 'pve' : 'agent'}/${name}`,
  AILMENTS[name] ?? 'outside',
])

/** These come with the hours that pass. */
const BY_TIME = /^(?:guest\.(?:old|no)-backup|storage\.filling|node\.hot|pbs\.overdue)$/

/** Lets ever more time pass: for the poll, for probes, and for what must last. */
const waitFor = async (demo: CheckedDemo, isReached: () => unknown): Promise<boolean> => {
  if (await demo.pass(seconds(75), isReached)) return true
  for (const pause of [minutes(2), minutes(6), minutes(31), hours(6)]) {
    await demo.skip(pause)
    if (await demo.pass(seconds(35), isReached)) return true
  }
  return false
}

const decisionsFor = (fix: Fix): number =>
  fix === 'reboot, then button' ? 2 : Number(fix.endsWith('button'))

const play = async (demo: CheckedDemo, owner: Owner, [name, target, fix]: Fault) => {
  const { incidents, received, runbooks } = demo
  const effort: Effort = { clicks: 0, approvals: 0, pressed: [] }
  const standing = new Map(incidents.problems().map((p) => [p.id, p.severity]))
  const seen = new Set<number>()
  const open = () => {
    const found = incidents
      .problems()
      .filter((p) => standing.get(p.id) !== p.severity && !BY_TIME.test(p.kind))
    for (const { incident } of found) seen.add(incident)
    return found
  }
  const alerts = () =>
    received.filter(({ incident }) => !incident || !BY_TIME.test(incidents.find(incident).kind))
  /** Advice sends no alert; the dashboard links to it. */
  const linkOf = ({ incident, severity }) => {
    const status = runbooks.statusOf(incident)
    const page =
      status?.is === 'approval' ? paths.approval(status.approval) : paths.incident(incident)
    const isSent = alerts().at(-1)?.url === demo.url + page
    return status?.is !== 'repairing' && (isSent || severity === 'info') && demo.url + page
  }
  /** A search leaves the advice to make a new backup. */
  const left = () => open().filter((p) => p.kind !== 'backup.test-failed')
  const isOver = () => left().length === 0

  const decision = () => left().find((p) => p.step?.button && linkOf(p))

  demo.scenarios.on(name, target)
  if (fix === 'no fault') await demo.pass(minutes(2), () => open().length > 0)
  else assert.ok(await waitFor(demo, () => open().length + alerts().length > 0), 'no incident')
  if (fix === 'outside' || fix === 'outside, then button') {
    await demo.pass(minutes(2), () => left().some(linkOf))
    demo.scenarios.off(name)
  }
  for (let pressed = 0; pressed < decisionsFor(fix); pressed++) {
    if (pressed > 0) await demo.pass(minutes(1))
    await demo.pass(minutes(9), () => isOver() || decision())
    if (decision()) await owner.follow(demo, linkOf(decision()), effort)
  }
  const isRepairing = () => demo.jobs.open().length > 0
  await demo.pass(minutes(9), () => isOver() || (fix === 'outside' && !isRepairing()))
  if (!isOver())
    for (const { incident } of left())
      await demo.ask(paths.incidentAction(incident, 'check'), 'POST')
  await demo.pass(minutes(2), isOver)
  const unresolved = left().map(({ id, nextStep }) => `${id}: ${nextStep}`)
  const dialog = await owner.leave()
  const hasEnded = (id: number) =>
    incidents.find(id).endedAt || incidents.find(id).severity === 'info'
  if (unresolved.length === 0) await waitFor(demo, () => [...seen].every(hasEnded))
  await demo.pass(seconds(35))
  return { ...effort, alerts: alerts(), unresolved, dialog }
}

const test = browserSuite<{ owner: Owner }>('every fault of the demo')
test.before(async (t) => {
  t.owner = await openOwner()
})
test.after((t) => t.owner.close())

/** A first button that has not helped is told too. */
const mostAlerts = ([, , fix]: Fault): number =>
  fix === 'itself' ? 2 : 2 + Math.max(1, decisionsFor(fix))

const add = (fault: Fault, level: number, isProtected: boolean) => {
  const [name, target = '', fix] = fault
  const title = `level ${level}, ${`${name} ${target}`.trim()}${isProtected ? '' : ', unprotected'}`
  const { FAULTS, ALERTS } = process.env
  const isUsual = level === 3 && isProtected && partOf(OF_GUESTS, 4).includes(fault)
  if (FAULTS ? !new RegExp(FAULTS).test(`${title} (${fix})`) : !isUsual) return
  test(title, async ({ owner }) => {
    const demo = await openCheckedDemo({ level, isProtected, hasFiles: OF_CHANGES.includes(fault) })
    const result = await play(demo, owner, fault).finally(demo.close)
    const { clicks, approvals, pressed, alerts, unresolved, dialog } = result
    const buttons = pressed.length > 0 ? ` (${pressed.join(' → ')} → ${dialog.text})` : ''
    console.log(
      `\nCOUNT ${title}: ${clicks} clicks${buttons}, ${approvals} approvals, ${alerts.length} alerts`,
    )
    if (ALERTS) for (const { subject, text } of alerts) console.log(`> ${subject}\n${text}`)
    assert.equal(unresolved, [])
    if (dialog) assert.equal([dialog.sign, dialog.loads], ['proven', 0])
    assert.ok(clicks <= 3 * decisionsFor(fix) && approvals <= Math.max(1, decisionsFor(fix)))
    assert.ok(alerts.length <= mostAlerts(fault), alerts.map(({ subject }) => subject).join('\n'))
  })
}

for (const level of [3, 4]) {
  for (const fault of [...OF_GUESTS, ...OTHERS, ...OF_NODES]) add(fault, level, true)
  for (const fault of OF_GUESTS) add(fault, level, false)
}

test('none is left out', async () => {
  const demo = await openCheckedDemo()
  const played = [...OF_GUESTS, ...OTHERS, ...OF_NODES].map(([name]) => name)
  const missing = demo.scenarios.list().filter(({ name }) => !played.includes(name))
  await demo.close()
  assert.equal(missing, [])
})

test.run()
