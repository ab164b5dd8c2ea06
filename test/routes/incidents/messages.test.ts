/** Plays the commonest situations through the whole server, and keeps what their owner reads in messages.md. */
import * as assert from 'uvu/assert'
import { CONDUCTS } from '../../../lab/world/conduct.ts'
import { minutes, seconds, sleep } from '../../../lib/base/clock.ts'
import { headlineOf } from '../../../lib/base/sentences/problem.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { keepCurrent } from '../../support/generated.ts'
import { approveIn } from '../../support/people-on-stage.ts'
import type { Probes } from '../../support/probes.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('messages')

const fault =
  (name: string, target?: string) =>
  ({ stage }) =>
    stage.scenarios.on(name, target)
const cure =
  (name: string) =>
  ({ stage }) =>
    stage.scenarios.off(name)
const service =
  (state: object) =>
  ({ unit }) =>
    Object.assign(unit(), state)
const behave = (conduct?: object) => service({ conduct })
const both = (first, second) => (scene) => [first(scene), second(scene)]

/** A real search for a backup takes longer than an alert waits for its result. */
const slowStarts = ({ stage }) => {
  const { guests } = stage.clusterJobs.siteOf(undefined).proxmox
  const { start } = guests
  guests.start = (...args) => sleep(stage.clock, seconds(20)).then(() => start(...args))
}

/** The owner presses the main button, and confirms. */
const press = async ({ stage, alice, findProblem }) => {
  await alice.post(findProblem().step.button.path)
  await stage.pass(seconds(2))
  for (const { id } of stage.safety.approvals.waiting()) await approveIn(stage, alice, id)
}

const crash = service({ state: 'failed' })
const breakService = service({ state: 'failed', isBroken: true })

/** Each step brings one message about the problem of this `kind`. */
type Situation = { kind: string; steps: ((scene) => unknown)[]; checks?: string[]; probes?: Probes }

const outage = (check: string, ...steps): Situation => ({
  kind: 'check.down',
  checks: [check],
  steps,
})
const problem = (kind: string, ...steps): Situation => ({ kind, steps })
const passing = (kind: string, name: string, target?: string): Situation =>
  problem(kind, fault(name, target), cure(name))

const SITUATIONS: Record<string, Situation> = {
  'A service crashes': outage('home', crash),
  'A service hangs': outage('home', behave(CONDUCTS.frozen)),
  'A service answers with errors': outage('home', behave({ answers: 500 }), press),
  'A service is unavailable for a while': outage('home', behave({ answers: 503 }), behave()),
  'A service migrates its data': outage('home', fault('service-migrates', '303'), behave()),
  'A service was stopped': outage('home', service({ state: 'inactive' }), press),
  'A service does not start, and its owner repairs it by hand': outage(
    'home',
    breakService,
    service({ state: 'active', isBroken: false }),
  ),
  'Only a backup helps': outage(
    'adguard',
    both(fault('service-corrupt', '302'), slowStarts),
    press,
    () => {},
    press,
  ),
  'A service loses its USB device': outage(
    'home',
    both(breakService, service({ lacks: '/dev/ttyUSB0' })),
    service({ isBroken: false, lacks: undefined }),
  ),
  'A service crashes, and is stopped soon afterwards': outage(
    'home',
    crash,
    async (scene) => {
      await scene.stage.pass(minutes(1))
      scene.unit().state = 'inactive'
    },
    press,
  ),
  'A VM freezes': outage('metrics', fault('guest-halted', '103/frozen'), press),
  'A VM goes to sleep': outage('metrics', fault('guest-halted', '103/suspended')),
  'A VM was paused': outage(
    'metrics',
    ({ stage: { world } }) => world.become(world.guest(103), 'running', 'paused'),
    press,
  ),
  'A VM has a kernel panic': problem('guest.panicked', fault('guest-halted', '103/guest-panicked')),
  'A guest runs out of memory': problem('guest.crashed', fault('guest-crashed', '303')),
  'A guest is killed': problem('guest.crashed', fault('guest-killed', '303')),
  'A guest has a bridge that does not exist': problem(
    'guest.crashed',
    both(fault('wrong-bridge', '303'), fault('guest-killed', '303')),
    press,
  ),
  'A guest stays locked': problem('guest.locked', fault('stale-lock', '303')),
  'A service without a check fails': problem('guest.unit-failed', crash),
  'A Docker container crashes': problem(
    'guest.docker-down',
    fault('docker-crashed', 'uptime-kuma'),
  ),
  'A Docker container keeps crashing': passing('guest.docker-loop', 'docker-loop', 'uptime-kuma'),
  'A disk of a guest is full': {
    ...passing('guest.filesystem', 'data-disk-full', '303'),
    checks: ['home'],
  },
  'A disk of a guest turns read-only': passing('guest.read-only', 'disk-read-only', '303'),
  'A storage is full': passing('storage.full', 'storage-full', 'local-lvm'),
  'A storage is unplugged': passing('storage.away', 'storage-unplugged'),
  'A mount of a node fails': {
    ...passing('mount.failed', 'mount-failed', '303'),
    probes: ['failedUnits'],
  },
  'A ZFS pool loses a disk': {
    ...passing('pool.degraded', 'pool-ails', 'pve/degraded'),
    probes: 'all',
  },
  'A node goes offline': passing('node.lost', 'node-down', 'agent1/gone'),
  'The cluster loses its quorum': problem('quorum.lost', fault('no-quorum')),
  'A service of a node hangs': problem('node.silent', fault('pvestatd-hangs', 'agent')),
}

/** Times depend on when a poll happens to run. */
const withoutTimes = (text: string): string =>
  text
    .replace(/(?:\d{4}-\d\d-\d\d )?\b\d\d:\d\d\b/g, 'HH:MM')
    .replace(/\b\d+\s(?:s|min|h)\b(?: \d+\s(?:s|min)\b)?/g, 'TIME')

const play = async ({ kind, steps, checks = [], probes }: Situation): Promise<string> => {
  const scene = await openChecked(open, checks, { level: 3, probes })
  const { stage } = scene
  const { incidents } = stage
  for (const vmid of [103, 303]) await stage.sites.home.insides.look(`guest/${vmid}`)
  const known = incidents.active().map(({ id }) => id)
  const isOwn = (id?: number) => id && !known.includes(id) && incidents.find(id).kind === kind
  const findProblem = () => incidents.problems().find(({ incident }) => isOwn(incident))
  const listSent = () =>
    stage.alerts
      .latest(50)
      .reverse()
      .filter(
        ({ state, onlyWhile, incident }) =>
          state === 'sent' && onlyWhile !== 'unanswered' && isOwn(incident),
      )
  const passUntil = async (isReached: () => unknown) => {
    for (let round = 0; round < 30; round += 1) {
      for (let i = 0; i < 6; i += 1) {
        if (isReached()) return
        await stage.pass(seconds(5))
      }
      // Without a check, nothing happens between two slow readings.
      if (checks.length === 0 && !isReached() && stage.jobs.open().length === 0)
        await stage.skip(minutes(2))
    }
    assert.unreachable(
      JSON.stringify([
        listSent().map(({ text }) => text),
        incidents.problems().map(({ id }) => id),
      ]),
    )
  }

  for (const step of steps) {
    const before = listSent().length
    await step({ ...scene, findProblem })
    await passUntil(() => listSent().length > before)
  }
  await passUntil(() => listSent().at(-1).topic === 'over')

  const ids = [...new Set(listSent().map(({ incident }) => incident))]
  const headlines = ids.map((id, i) => `Incident ${i + 1}: ${headlineOf(incidents.find(id))}`)
  const messages = listSent().map(({ subject, text }) =>
    `**${subject}**\n${text}`.replace(/^/gm, '> '),
  )
  return withoutTimes([...headlines, ...messages].join('\n\n'))
}

const sections: string[] = []

for (const [title, situation] of Object.entries(SITUATIONS))
  test(title, async () => {
    sections.push(`## ${title}\n\n${await play(situation)}\n`)
  })

test('messages.md shows what the owner reads', () => {
  const command = 'DOCS=1 npm test -- incidents/messages'
  const head = `# What the owner reads\n\nThe command \`${command}\` writes this file, at automation level 3. The owner is alice.\n`
  keepCurrent('test/routes/incidents/messages.md', () => [head, ...sections].join('\n'), command)
})

test.run()
