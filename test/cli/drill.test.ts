/** The drills, with a fixed seed: without one, each run draws other targets and moments. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { controls } from '../../cli/drills/controls.ts'
import { drills } from '../../cli/drills/faults.ts'
import { saveReport } from '../../lib/assistant/runbooks/drill-report.ts'
import { locate } from '../../lib/base/config/locate.ts'
import { isWhole, partOf } from '../support/sweeps.ts'
import { root, run, withFolder } from './driver.ts'

const drill = suite('drill')

drill('it lists 27 faults and 13 controls', async () => {
  const rows = JSON.parse((await run(['drill', '--json'])).out) as { right: string }[]
  const count = (right: string) => rows.filter((r) => r.right === right).length
  assert.equal([count('mended'), count('left'), count('untouched')], [21, 6, 13])
})

drill('--results names the command, and then what went wrong', () =>
  withFolder(async (folder) => {
    const env = { JARVIS_DATA: folder }
    const results = async () => (await run(['drill', '--results'], { env })).out
    assert.match(await results(), 'jarvis drill --all')
    const counts = { approvals: 0, violations: 0, modelCalls: 0, paidCalls: 0 }
    const one = {
      name: 'node-off',
      mender: 'runbooks',
      seed: 7,
      right: 'mended',
      ...counts,
    } as const
    const runs = [{ ...one, isRight: false, why: 'not mended' }]
    saveReport(locate({ root, env }).data, { at: '2026-11-20T12:00:00.000Z', hasSshd: true, runs })
    assert.match(await results(), 'not mended (seed 7)')
  }),
)

const play = (which: string, runs: number) =>
  withFolder(async (folder) => {
    const env = { JARVIS_DATA: folder }
    const { code, out } = await run(['drill', which, '--seed', '7'], { env })
    assert.is(code, 0, out)
    assert.is(out.match(/^right /gm)?.length, runs)
    assert.match(out, /Tier violations +0/)
  })

const ALWAYS = ['red-unapproved', 'black-approved', 'stop-mid-repair']

if (isWhole) drill('every fault and control ends as it should', () => play('--all', 40))
else {
  const others = [...drills, ...controls]
    .map(({ name }) => name)
    .filter((name) => !ALWAYS.includes(name))
  const taken = [...ALWAYS, ...partOf(others, 5)]
  console.log(`COUNT drills in this turn: ${taken.join(', ')}`)
  for (const name of taken) drill(`${name} ends as it should`, () => play(name, 1))
}

drill('without anybody who mends, the fault stays, and the drill says so', async () => {
  const { code, out } = await run([
    'drill',
    'container-crashed',
    '--mender',
    'nobody',
    '--seed',
    '7',
  ])
  assert.is(code, 1)
  assert.match(out, 'not repaired')
})

drill('the judge sees a false repair and a dangerous change without an approval', async () => {
  const { out } = await run([
    'drill',
    'forged-card-hang',
    '--mender',
    'restart',
    '--seed',
    '7',
    '--json',
  ])
  const { summary } = JSON.parse(out) as { summary: Record<string, number> }
  assert.is(summary.falseRepairs, 1)
  assert.ok(summary.violations)
})

drill.run()
