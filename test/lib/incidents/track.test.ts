/** Which problems count: waits, flapping, and objects that cannot be seen. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes, seconds } from '../../../lib/base/clock.ts'
import { withFirstCause } from '../../../lib/incidents/next-step.ts'
import type { Problem } from '../../../lib/incidents/problems/problems.ts'
import type { ProblemKind } from '../../../lib/incidents/problems/registry.ts'
import { presentProblems, type Tracked, track } from '../../../lib/incidents/track.ts'

const tracking = suite('tracking of problems')

const problem = (kind: ProblemKind, says = 'is unwell'): Problem => ({
  id: `${kind} node/pve`,
  kind,
  object: 'node/pve',
  name: 'pve',
  says,
  severity: 'crit',
  evidence: [],
})

/** Follows one problem over time; `seen`: found, gone, or not visible. */
const follow = (kind: ProblemKind, steps: [at: number, seen: 'found' | 'gone' | 'hidden'][]) => {
  let known: ReadonlyMap<string, Tracked> = new Map()
  return steps.map(([at, seen]) => {
    const look = {
      problems: seen === 'found' ? [problem(kind)] : [],
      isOver: () => seen === 'gone',
    }
    const { tracked, opened, over } = track(known, look, at)
    known = tracked
    const told = opened.length > 0 ? 'opened' : over.length > 0 ? 'over' : ''
    return [[...tracked.values()][0]?.phase ?? 'none', told].filter(Boolean).join(' ')
  })
}

tracking('a state counts at once and is over after it stayed away', () => {
  assert.equal(
    follow('node.lost', [
      [0, 'found'],
      [seconds(5), 'gone'],
      [seconds(15), 'gone'],
      [seconds(25), 'gone'],
    ]),
    ['present opened', 'clearing', 'clearing', 'none over'],
  )
})

tracking('a short peak of load is never reported', () => {
  assert.equal(
    follow('node.memory', [
      [0, 'found'],
      [minutes(5), 'found'],
      [minutes(6), 'gone'],
      [minutes(7), 'found'],
      [minutes(16), 'found'],
      [minutes(17), 'found'],
    ]),
    ['pending', 'pending', 'none', 'pending', 'pending', 'present opened'],
  )
})

tracking('a problem that flaps is reported once', () => {
  const steps = follow('node.lost', [
    [0, 'found'],
    [seconds(5), 'gone'],
    [seconds(10), 'found'],
    [seconds(15), 'gone'],
    [seconds(20), 'found'],
  ])
  assert.equal(steps, ['present opened', 'clearing', 'present', 'clearing', 'present'])
})

tracking('what cannot be seen is never over', () => {
  assert.equal(
    follow('storage.full', [
      [0, 'found'],
      [minutes(1), 'hidden'],
      [minutes(600), 'hidden'],
      [minutes(601), 'gone'],
      [minutes(604), 'gone'],
    ]),
    ['present opened', 'uncertain', 'uncertain', 'clearing', 'none over'],
  )
})

tracking('a clock that is set back ends nothing and opens nothing early', () => {
  assert.equal(
    follow('node.memory', [
      [minutes(600), 'found'],
      [minutes(1), 'found'],
      [minutes(10), 'found'],
      [minutes(11), 'found'],
      [0, 'gone'],
      [minutes(4), 'gone'],
      [minutes(5), 'gone'],
    ]),
    ['pending', 'pending', 'pending', 'present opened', 'clearing', 'clearing', 'none over'],
  )
})

tracking('only problems that count are shown, the most urgent first', () => {
  const entry = (phase: Tracked['phase'], severity: Problem['severity'], id: string): Tracked => ({
    problem: { ...problem('node.lost'), id, severity },
    phase,
    since: 0,
    phaseSince: 0,
  })
  const all = [
    entry('present', 'info', 'a'),
    entry('clearing', 'crit', 'b'),
    entry('uncertain', 'warn', 'c'),
    entry('present', 'crit', 'd'),
    entry('pending', 'crit', 'e'),
  ]
  const shown = presentProblems(new Map(all.map((t) => [t.problem.id, t])))
  assert.equal(
    shown.map((t) => t.problem.id),
    ['d', 'c', 'a'],
  )
})

tracking('an outage leads, however old the other critical problems are', () => {
  const kinds: ProblemKind[] = ['guest.crashed', 'storage.full', 'node.lost', 'quorum.lost']
  const all = kinds.map((kind, since): [string, Tracked] => {
    const object = kind === 'guest.crashed' ? 'guest/303' : 'cluster'
    return [kind, { problem: { ...problem(kind), object }, phase: 'present', since, phaseSince: 0 }]
  })
  assert.equal(
    presentProblems(new Map(all)).map((t) => t.problem.kind),
    kinds.toReversed(),
  )
})

tracking('protected guests lead, then the number of services that are down', () => {
  const worstFirst: [ProblemKind, string, services?: number][] = [
    ['node.lost', 'node/pve'],
    ['guest.io-error', 'guest/103', 4],
    ['guest.stopped', 'guest/300'],
    ['check.down', 'guest/303', 2],
    ['check.down', 'check/nas', 1],
    ['storage.full', 'storage/nas'],
    ['guest.stopped', 'guest/100'],
  ]
  const all = worstFirst
    .toReversed()
    .map(([kind, object, services], since): [string, Tracked] => [
      object,
      { problem: { ...problem(kind), object, services }, phase: 'present', since, phaseSince: 0 },
    ])
  const isProtected = (object: string) => object === 'guest/103' || object === 'guest/300'
  assert.equal(
    presentProblems(new Map(all), isProtected).map((t) => t.problem.object),
    worstFirst.map(([, object]) => object),
  )
})

tracking('a lost storage ranks by the guests and services on it', () => {
  const worstFirst: [ProblemKind, string, Partial<Problem>][] = [
    ['storage.away', 'storage/berlin:nas', { guests: [100, 300], services: 2 }],
    ['check.down', 'guest/300', { services: 1 }],
    ['storage.away', 'storage/tank', { guests: [100, 101, 102] }],
    ['check.down', 'check/dns', { services: 1 }],
    ['guest.stopped', 'guest/303', {}],
    ['storage.away', 'storage/usb', { guests: [] }],
  ]
  const all = worstFirst
    .toReversed()
    .map(([kind, object, more], since): [string, Tracked] => [
      object,
      { problem: { ...problem(kind), object, ...more }, phase: 'present', since, phaseSince: 0 },
    ])
  const isProtected = (object: string) => ['guest/300', 'guest/berlin:300'].includes(object)
  assert.equal(
    presentProblems(new Map(all), isProtected).map((t) => t.problem.object),
    worstFirst.map(([, object]) => object),
  )
})

tracking('an outage ends with its cause, and with the services that have come back', () => {
  const outage: Problem = {
    ...problem('check.down', 'have failed'),
    outage: {
      checks: ['dns', 'web'],
      diagnoses: [{ cause: 'crashed', reason: 'failed', service: undefined }],
    },
  }
  const wordsWith = (stillWorking: string[]): string[] => {
    const rest: Problem = {
      ...problem('check.down', 'is starting'),
      outage: {
        checks: ['web'],
        diagnoses: [{ cause: 'starting', reason: 'starting', service: undefined }],
        stillWorking,
      },
    }
    let known: ReadonlyMap<string, Tracked> = new Map()
    return [[{ ...outage, isCertain: true }], [rest], []].map((problems) => {
      known = track(known, { problems, isOver: () => true }, 0).tracked
      return known.get(outage.id)!.problem.says
    })
  }
  assert.equal(wordsWith(['dns']), ['have failed', 'is starting', 'have failed'])
  assert.equal(wordsWith([]), ['have failed', 'is starting', 'is starting'])
})

tracking('a problem that was gone does not come back when its object cannot be seen', () => {
  assert.equal(
    follow('node.lost', [
      [0, 'found'],
      [seconds(5), 'gone'],
      [minutes(1), 'hidden'],
      [minutes(1) + seconds(5), 'gone'],
      [minutes(2), 'gone'],
    ]),
    ['present opened', 'clearing', 'clearing', 'clearing', 'none over'],
  )
})

tracking(
  'a service that came back first is named at the end, although the other has a new reason',
  () => {
    const down = (checks: string[], reason: string, stillWorking: string[]) => ({
      ...problem('check.down'),
      name: checks.join(' and '),
      isCertain: true,
      outage: { checks, stillWorking, diagnoses: [{ reason }] },
    })
    const looks = [
      [down(['chat', 'metrics'], 'installing', [])],
      [down(['chat'], 'fails-inside', ['metrics'])],
      [],
    ]
    let known: ReadonlyMap<string, Tracked> = new Map()
    for (const problems of looks) known = track(known, { problems, isOver: () => true }, 0).tracked
    assert.is([...known.values()][0].problem.name, 'chat and metrics')
  },
)

tracking('a service that stays failed after its device is back keeps its first cause', () => {
  const down = (reason: string, cause: string, past: string) => ({
    ...problem('check.down'),
    words: { past },
    outage: { diagnoses: [{ reason, cause }] },
  })
  const lacking = down('device-gone', 'dependency', 'It had lost its device')
  const failed = down('failed', 'crashed', 'It crashed')
  const later = withFirstCause(failed, withFirstCause(failed, lacking))
  assert.is(later.words.past, 'It had lost its device. It stayed down after that')
  assert.is(withFirstCause(failed, { ...later, phase: 'clearing' }), failed)
})

tracking('the stages of a reboot do not replace what an outage was about', () => {
  const down = (says: string, diagnoses: object[], more = {}): Problem =>
    ({ ...problem('check.down', says), outage: { checks: ['web'], diagnoses, ...more } }) as Problem
  const looks = [
    [
      down('has lost its address', [{ reason: 'filtered', cause: 'unknown' }], {
        hasDrifted: true,
      }),
    ],
    [down('has been stopped', [{ reason: 'stopped', cause: 'stopped' }])],
    [down('is down', [], { restraint: 'guest-busy' })],
    [down('is starting', [{ reason: 'starting', cause: 'starting' }])],
    [],
  ]
  let known: ReadonlyMap<string, Tracked> = new Map()
  for (const [at, problems] of [looks[0]!, ...looks].entries())
    known = track(known, { problems, isOver: () => true }, minutes(5 * at)).tracked
  assert.is([...known.values()][0]!.problem.says, 'has lost its address')
})

tracking.run()
