/** Some histories of `npm run test:real -- simulate`, chosen to cover every kind of job and disturbance. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { historyOf } from './history.ts'
import { listIdleJudges } from './judges.ts'
import { play } from './play.ts'
import { zfsHistoryOf } from './zfs.ts'

const SEEDS = [
  9, 11, 5000, 5001, 5002, 5003, 5004, 5005, 5007, 5008, 5012, 5014, 5016, 5017, 5031, 5056, 5540,
]
const JOBS = [
  'restore-over',
  'restore-beside',
  'restore-test',
  'guest-update',
  'update-rehearsal',
  'node-update',
  'backup-prune',
  'space-free',
]
const DISTURBANCES = [
  'kill',
  'owner',
  'request',
  'stop',
  'slow node',
  'lost answer',
  'full database',
  'full storage',
  'clock jump',
]

const seeds = suite('simulated histories')
const covered = new Set<string>()

for (const seed of SEEDS)
  seeds(`seed ${seed} violates no property`, async () => {
    const { violation, counts } = await play(historyOf(seed))
    for (const name of Object.keys(counts)) covered.add(name)
    assert.not.ok(
      violation,
      `${violation?.text} See: npm run test:real -- simulate --seed ${seed} --trace`,
    )
  })

/** On 169498de, these end with a blocked rollback, a lost foreign snapshot and a locked guest. */
for (const seed of [2, 7, 10])
  seeds(`seed ${seed} on ZFS violates no property`, async () => {
    const { violation, counts } = await play(zfsHistoryOf(seed))
    for (const name of Object.keys(counts)) covered.add(name)
    const command = `npm run test:real -- simulate --zfs --seed ${seed} --trace`
    assert.not.ok(violation, `${violation?.text} See: ${command}`)
  })

seeds('the seeds still reach every kind of job and disturbance', () => {
  const wanted = [
    ...JOBS.map((kind) => `job ${kind}: done`),
    ...DISTURBANCES.map((name) => `step ${name}, inside a job`),
    'scheduled guest-update: done',
    'late approval: new plan',
    'owner: recreate',
    'restored database',
    'updater: done',
    'crash 2 within a probation',
  ]
  assert.equal(
    wanted.filter((name) => !covered.has(name)),
    [],
  )
})

seeds('every judge has judged something', () => {
  assert.equal(listIdleJudges('zfs', covered), [])
})

seeds.run()
