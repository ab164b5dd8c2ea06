/** Some histories of `npm run test:real -- simulate --outages`, chosen to be short and to cover every cause. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { listIdleJudges } from '../judges.ts'
import { FAULTS } from './faults.ts'
import { outageHistoryOf } from './history.ts'
import { playOutages } from './play.ts'

const SEEDS = [
  21, 35, 84, 110, 111, 112, 145, 161, 170, 171, 182, 294, 353, 645, 743, 744, 798, 866, 932,
]

const seeds = suite('simulated outages')
const covered = new Set<string>()

for (const seed of SEEDS)
  seeds(`seed ${seed} violates no property`, async () => {
    const { violation, counts } = await playOutages(outageHistoryOf(seed))
    for (const name of Object.keys(counts)) covered.add(name)
    const command = `npm run test:real -- simulate --outages --seed ${seed} --trace`
    assert.not.ok(violation, `${violation?.text} See: ${command}`)
  })

seeds('the seeds still have every cause named', () => {
  const causes = Object.values(FAULTS).map(({ cause }) => cause)
  assert.equal(
    causes.filter((cause) => !covered.has(`named: ${cause} as ${cause}`)),
    [],
  )
})

seeds('every judge has judged something', () => {
  assert.equal(listIdleJudges('outages', covered), [])
})

seeds.run()
