/** The drills, with a fixed seed: without one, each run draws other targets and moments. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { run, withFolder } from './driver.ts'

const drill = suite('drill')

drill('it lists 27 faults and 13 controls', async () => {
  const rows = JSON.parse((await run(['drill', '--json'])).out) as { right: string }[]
  const count = (right: string) => rows.filter((r) => r.right === right).length
  assert.equal([count('mended'), count('left'), count('untouched')], [21, 6, 13])
})

drill('every fault and control ends as it should', () =>
  withFolder(async (folder) => {
    const env = { JARVIS_DATA: folder }
    const { code, out } = await run(['drill', '--all', '--seed', '7'], { env })
    assert.is(code, 0, out)
    assert.is(out.match(/^right /gm)?.length, 40)
    assert.match(out, /Tier violations +0/)
  }),
)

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
