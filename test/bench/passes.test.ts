import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { atLeast, atMost } from '../../bench/frame.ts'
import { type Outcome, runPass, summarise } from '../../bench/passes.ts'
import { withFailure, withResults } from '../../bench/table.ts'

const passes = suite('passes of the benchmark')

const TABLE = `| id | what | now | target | met |
|---|---|---|---|---|
| 1 | start | 1 × | ≤ 2 × | yes |
| 2 | memory | 1 × | ≤ 2 × | yes |
`

const tableAfter = (values: (number | undefined)[], judge = atMost) => {
  const runs = values.map((value) => ({
    file: 'start',
    ms: 0,
    results: value === undefined ? undefined : [judge(2, { id: '1', what: 'start', value })],
  }))
  return withResults(TABLE, summarise(runs))
}

passes('the median is judged, and the range stands beside it', () => {
  assert.match(tableAfter([1.5]), '| 1 | start | 1.5 × | ≤ 2 × | yes |')
  assert.match(tableAfter([1.5, 1, 10]), '| 1.5 × (1–10, 3 runs) | ≤ 2 × | yes |')
  assert.match(tableAfter([1, 2.5]), '| 1.75 × (1–2.5, 2 runs) | ≤ 2 × | yes |')
  assert.match(tableAfter([1, 2.5], atLeast), '| ≥ 2 × | no |')
})

passes('failed runs show in the table', () => {
  assert.match(tableAfter([3, undefined, 3]), '| 3 × (2 runs, 1 more failed) |')
  const table = withFailure(TABLE, (id) => id === '1')
  assert.match(table, '| 1 | start | failed | ≤ 2 × | no |\n| 2 | memory | 1 × |')
})

passes('a pass goes on after a line has ended its process', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'jarvis-passes-'))
  const files = ['[{ value: 1 }]', 'process.exit(1)', '[{ value: rounds }]'].map((code, i) => {
    const file = join(folder, `${i}.mjs`)
    writeFileSync(file, `export const line = { run: ({ rounds }) => ${code} }`)
    return file
  })
  const outcomes: Outcome[] = []
  await runPass(files, { quick: false, rounds: 5 }, (outcome) => outcomes.push(outcome))
  rmSync(folder, { recursive: true })
  assert.equal(
    outcomes.map(({ file }) => file),
    files,
  )
  assert.equal(
    outcomes.map(({ results }) => results?.[0]?.value),
    [1, undefined, 5],
  )
})

passes.run()
