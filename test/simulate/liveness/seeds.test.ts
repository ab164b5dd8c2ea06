/** Some histories of `npm run test:real -- simulate --liveness`. A change of the draw needs new seeds for the same cases. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { listIdleJudges } from '../judges.ts'
import { playAway } from './away.ts'
import { awayHistoryOf } from './away-history.ts'
import { livenessHistoryOf } from './history.ts'
import { playLiveness } from './play.ts'

/** Each seed has the counts that its history must show. */
const SEEDS: [number, ...string[]][] = [
  [4, 'ended: endless loop', 'owner: forgotten shell'],
  [12, 'ended: migration in its database', 'ended: sleeping VM'],
  [29, 'ended: full volume', 'owner: button'],
  [35, 'ended: bad update'],
  [45, 'ended: paused VM', 'acknowledged'],
  [77, 'ended: late share', 'ended: crash', 'owner: shell'],
  [81, 'owner: packages'],
  [85, 'ended: power cut with a late share', 'owner: button', 'restarts of Jarvis'],
  [253, 'ended: damaged data'],
]

const seeds = suite('simulated lasting faults')
const covered = new Set<string>()

for (const [seed, ...cases] of SEEDS)
  seeds(`seed ${seed} ends every outage, and interrupts nothing`, async () => {
    const { violation, counts } = await playLiveness(livenessHistoryOf(seed))
    for (const name of Object.keys(counts)) covered.add(name)
    const command = `npm run test:real -- simulate --liveness --seed ${seed} --trace`
    assert.not.ok(violation, `${violation?.text} See: ${command}`)
    for (const name of cases) assert.ok(counts[name], `The history lacks "${name}".`)
  })

seeds('after a power cut, a client gets time to reconnect to its database', async () => {
  const { violation } = await playLiveness(livenessHistoryOf(3196, true))
  assert.not.ok(violation, violation?.text)
})

seeds('a typo that nobody answers is reverted once, and interrupts nobody', async () => {
  const counted = new Set<string>()
  for (const seed of [12, 16, 17]) {
    const { violation, counts } = await playAway(awayHistoryOf(seed, true))
    const command = `npm run test:real -- simulate --liveness --away --at-work --seed ${seed} --trace`
    assert.not.ok(violation, `${violation?.text} See: ${command}`)
    for (const name of Object.keys(counts)) counted.add(name)
  }
  assert.equal(listIdleJudges('away', counted), [])
})

seeds('every judge has judged something', () => {
  assert.equal(listIdleJudges('liveness', covered), [])
})

seeds.run()
