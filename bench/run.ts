/** Runs the files in bench/lines. Exit code 1 if a target is missed or a line fails. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { parseArgs } from 'node:util'
import { here, type Result, root } from './frame.ts'
import { type Outcome, runPass, summarise } from './passes.ts'
import { spreadOf, tableIn, withFailure, withResults } from './table.ts'

const FIGURES = join(root, 'docs', 'development', 'benchmarks.md')

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    runs: { type: 'string', default: '1' },
    json: { type: 'boolean', default: false },
    markdown: { type: 'boolean', default: false },
    write: { type: 'boolean', default: false },
    quick: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
})

const fileOf = (word: string) => Number.parseInt(word, 10)

const isWanted = (file: string): boolean => {
  const [number, name] = [Number.parseInt(file, 10), file.slice(3, -3)]
  return (
    positionals.length === 0 ||
    positionals.some((word) => (/^\d+$/.test(word) ? fileOf(word) === number : name.includes(word)))
  )
}

const files = readdirSync(join(here, 'lines'))
  .filter((file) => file.endsWith('.ts'))
  .sort()

const say = (text: string) => console[values.json || values.markdown ? 'error' : 'log'](text)
const cell = (n: number) => String(n).padStart(8)
const show = ({ id, what, value, target, unit, met, note }: Result) =>
  say(
    `${met ? 'met   ' : 'MISSED'} ${id.padStart(4)} ${cell(value)} ${unit.padEnd(5)} target ${cell(target)}  ${what}${note ? `  (${note})` : ''}`,
  )

if (values.help) {
  console.log(
    'npm run bench -- lines [LINE…] [--runs N] [--quick] [--json] [--markdown] [--write]\nLines:',
  )
  for (const file of files) console.log(`  ${file.slice(0, -3).replace('-', ' ')}`)
  process.exit(0)
}
const wanted = files.filter(isWanted).map((file) => join(here, 'lines', file))
if (wanted.length === 0) {
  console.error(`No such line. Lines: ${files.map((f) => f.slice(0, -3)).join(', ')}.`)
  process.exit(2)
}
if (values.write && values.quick) {
  console.error('The results of --quick mean nothing. Leave it out to use --write.')
  process.exit(2)
}
const runs = Number(values.runs)
if (!Number.isInteger(runs) || runs < 1) {
  console.error('--runs takes a whole number from 1.')
  process.exit(2)
}

const outcomes: Outcome[] = []
const nameOf = (file: string) => basename(file, '.ts')
const summariesOf = (file: string) => summarise(outcomes.filter((one) => one.file === file))

const withLine = (page: string, file: string) => {
  const summaries = summariesOf(file)
  if (summaries.length > 0) return withResults(page, summaries)
  return withFailure(page, (id) => fileOf(id) === fileOf(nameOf(file)))
}

const record = (outcome: Outcome) => {
  const { file, results, ms } = outcome
  outcomes.push(outcome)
  results?.forEach(show)
  say(
    results ? `       ${nameOf(file)} took ${(ms / 1000).toFixed(1)} s` : `FAILED ${nameOf(file)}`,
  )
  if (values.write) writeFileSync(FIGURES, withLine(readFileSync(FIGURES, 'utf8'), file))
}

for (let run = 1; run <= runs; run++) {
  if (runs > 1) say(`\nRun ${run} of ${runs}`)
  await runPass(wanted, { quick: values.quick, rounds: values.quick ? 2 : 5 }, record)
}
const lines = wanted.flatMap(summariesOf)
const failed = outcomes.filter(({ results }) => !results).map(({ file }) => nameOf(file))
if (runs > 1) {
  say('\nMedians')
  for (const line of lines) show({ ...line, note: spreadOf(line) })
}
if (values.markdown) console.log(tableIn(wanted.reduce(withLine, readFileSync(FIGURES, 'utf8'))))
if (values.json) console.log(JSON.stringify({ lines, failed }, null, 2))
say(`${lines.filter((l) => l.met).length} of ${lines.length} targets met`)
if (failed.length > 0) say(`Failed: ${failed.join(', ')}`)
process.exitCode = failed.length > 0 || lines.some((l) => !l.met) ? 1 : 0
