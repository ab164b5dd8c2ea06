/** What a history consists of, and how a seed draws one. */
import fc from 'fast-check'
import { days, hours, minutes, seconds } from '../../lib/base/clock.ts'
import type { ZfsAct } from './zfs.ts'

/** A container on LVM-thin, a container whose storage the traits choose, and a VM. */
export const GUESTS = [302, 303, 101]

export const TRAITS = {
  token: 'Jarvis has a token for restores',
  folder: '303 is in a folder, without snapshots',
  thick: '303 is on thick LVM with little room',
  mount: '302 and 101 have a second volume in their backups',
  included: '302 has a volume that was included in backups only after the last one',
  bind: '303 mounts a folder of its node',
  protection: 'the guests had Protection on when they were backed up',
  excluded: 'vzdump.conf excludes a path that the containers write to',
  retention: 'the backup storage keeps the last three',
  truncated: 'the newest backups are cut off',
  foreign: 'another cluster has newer backups with the same VMIDs',
  snapshots: 'the guests have a snapshot of data that they no longer hold',
  images: 'updates bring Docker images',
  updaters: 'updates run the updaters of applications, of which some change nothing',
  schedule: 'updates are requested as a daily schedule that begins at once',
}
/** `thirty`: as many guests, for the year. `zfs`: all are on ZFS. `sanoid`: with older snapshots of it. */
export type Trait = keyof typeof TRAITS | 'thirty' | 'zfs' | 'sanoid'

/** For each request: its weight, and about how many moves its job makes. */
const REQUESTS = {
  'restore over': [8, 31],
  'bad update': [5, 30],
  'good update': [5, 16],
  prune: [4, 5],
  'free space': [3, 10],
  'restore test': [2, 18],
  'restore beside': [1, 10],
  rehearsal: [1, 32],
  'node update': [1, 16],
  backup: [1, 2],
  snapshot: [1, 2],
  rollback: [2, 2],
  shutdown: [1, 2],
}
export type Request = keyof typeof REQUESTS

const OWNER_ACTS = [
  'start',
  'stop',
  'use',
  'snapshot',
  'add a volume',
  'add a volume without backup',
  'include volumes in backups',
  'recreate',
  'delete a backup',
  'nightly job',
  'foreign backup',
] as const
/** `choice` picks among the backups or snapshots that exist by then; 0 is the default or the newest. */
export type OwnerAct = {
  is: 'owner'
  does: (typeof OWNER_ACTS)[number]
  vmid: number
  choice: number
}

export type Act =
  | OwnerAct
  | ZfsAct
  | { is: 'request'; what: Request; vmid: number; choice: number; isLate: boolean }
  | { is: 'approve' | 'try again' | 'save database' }
  | { is: 'kill'; ms: number; meanwhile: OwnerAct[]; restoresDatabase: boolean }
  | { is: 'stop' | 'full database' | 'clock jump'; ms: number }
  | { is: 'slow node'; vmid: number; delayMs: number; ms: number }
  | { is: 'full storage'; of: 'disks' | 'backups'; vmid: number; ms: number }
  | { is: 'lost answer' }
  | { is: 'crashes'; vmid: number; times: number }

/**
 * A move is a change of a job, a write that Jarvis sends, or its answer. A step comes after so many
 * moves, or when Jarvis has nothing more to do.
 */
export type Step = { after: number | 'idle'; act: Act }
export type History = { traits: Trait[]; steps: Step[] }

const weighted = <T>(...choices: [number, fc.Arbitrary<T>][]) =>
  fc.oneof(...choices.map(([weight, arbitrary]) => ({ weight, arbitrary })))
const just = fc.constant
const oneOf = fc.constantFrom
const rarely = weighted([3, just(false)], [1, just(true)])
const choice = oneOf(0, 0, 1, 2)
const lasting = oneOf(seconds(20), minutes(3), minutes(12))

/** 0 stands for the guest of the episode. */
const target = oneOf(0, 0, 0, 0, 0, ...GUESTS)

const ownerAct = fc.record({
  is: just('owner'),
  does: oneOf(...OWNER_ACTS, 'use', 'start', 'snapshot', 'nightly job'),
  vmid: target,
  choice,
})

const request = (what: fc.Arbitrary<string>, isLate: fc.Arbitrary<boolean>) =>
  fc.record({ is: just('request'), what, vmid: target, choice, isLate })
const anyRequest = oneOf(...Object.keys(REQUESTS), 'prune', 'snapshot', 'restore over', 'shutdown')
const mainRequest = oneOf(
  ...Object.entries(REQUESTS).flatMap(([what, [weight]]) => Array(weight).fill(what)),
)

const kill = (restoresDatabase: boolean) =>
  fc.record({
    is: just('kill'),
    ms: oneOf(seconds(5), seconds(5), minutes(4), minutes(25), hours(3), days(3), days(8)),
    meanwhile: fc.array(ownerAct, { maxLength: 2 }),
    restoresDatabase: just(restoresDatabase),
  })

const disturbance = weighted<object>(
  [6, ownerAct],
  [7, kill(false)],
  [7, request(anyRequest, just(false))],
  [2, fc.record({ is: just('stop'), ms: oneOf(seconds(5), minutes(3)) })],
  [3, fc.record({ is: just('full database'), ms: lasting })],
  [
    2,
    fc.record({
      is: just('full storage'),
      of: oneOf('disks', 'backups'),
      vmid: target,
      ms: lasting,
    }),
  ],
  [
    2,
    fc.record({
      is: just('slow node'),
      vmid: target,
      delayMs: oneOf(seconds(3), seconds(8), seconds(70)),
      ms: lasting,
    }),
  ],
  [3, just({ is: 'lost answer' })],
  [
    2,
    fc.record({
      is: just('clock jump'),
      ms: oneOf(hours(1), -hours(1), minutes(10), -minutes(10)),
    }),
  ],
  [1, just({ is: 'save database' })],
)

/** One request with what happens before it, before its approval, during its job and afterwards. */
const episode = fc.record({
  vmid: oneOf(302, 302, 303, 303, 101),
  before: fc.array(ownerAct, { maxLength: 1 }),
  main: request(mainRequest, rarely),
  untilApproval: fc.array(weighted<object>([5, ownerAct], [1, kill(false)]), {
    minLength: 1,
    maxLength: 2,
  }),
  during: fc.array(fc.record({ percent: fc.nat(90), act: disturbance }), {
    minLength: 1,
    maxLength: 4,
  }),
  restore: kill(true),
  triesAgain: rarely,
  crashes: oneOf(0, 1, 2, 3),
})

/** These change nothing while a guest runs, so a waiting card gets a change of its plan instead. */
const INSTEAD = { use: 'nightly job', start: 'snapshot' }
const changingPlan = (act) => (INSTEAD[act.does] ? { ...act, does: INSTEAD[act.does] } : act)

const stepsOf = (drawn): Step[] => {
  const { vmid, before, main, untilApproval, during, restore, triesAgain, crashes } = drawn
  const aimed = (act): Act => {
    if (act.meanwhile) return { ...act, meanwhile: act.meanwhile.map(aimed) }
    return act.vmid === 0 ? { ...act, vmid } : act
  }
  const whenIdle = (act): Step => ({ after: 'idle', act: aimed(act) })
  const snapshot =
    main.what === 'rollback' ? [{ is: 'owner', does: 'snapshot', vmid, choice: 0 }] : []
  const steps = [...before, ...snapshot, { ...main, vmid }].map(whenIdle)
  if (main.isLate)
    steps.push(...[...untilApproval.map(changingPlan), { is: 'approve' }].map(whenIdle))
  let moves = 0
  for (const { percent, act } of during.toSorted((a, b) => a.percent - b.percent)) {
    const at = Math.round((REQUESTS[main.what][1] * percent) / 100)
    steps.push({ after: at - moves, act: aimed(act) })
    moves = at
  }
  if (during.some(({ act }) => act.is === 'save database')) steps.push(whenIdle(restore))
  if (triesAgain) steps.push(whenIdle({ is: 'try again' }))
  if (main.what === 'good update' && crashes > 0)
    steps.push(whenIdle({ is: 'crashes', vmid, times: crashes }))
  return steps
}

const traits = fc
  .record(
    Object.fromEntries(
      Object.keys(TRAITS).map((name) => [
        name,
        weighted([['schedule', 'updaters'].includes(name) ? 2 : 6, just(false)], [1, just(true)]),
      ]),
    ),
  )
  .map((chosen) => Object.keys(chosen).filter((name) => chosen[name]) as Trait[])

export const histories: fc.Arbitrary<History> = fc
  .record({ episodes: fc.array(episode, { minLength: 1, maxLength: 3 }), traits })
  .map(({ traits, episodes }) => ({ traits, steps: episodes.flatMap(stepsOf) }))

/** Without `unbiased`, the first value of a seed would always be a small one. */
export const drawing = (seed: number) => ({ seed, numRuns: 1, unbiased: true })

export const historyOf = (seed: number): History => fc.sample(histories, drawing(seed))[0]
