/**
 * `npm run bench [-- 1 2 name] [--quick] [--json] [--markdown] [--write]`: runs the files in bench/lines. Exit code 1 if a
 * target is missed.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { here, type Line, moment, type Result, root } from './frame.ts'
import { installPeers } from './peers.ts'
import { tableIn, withResults } from './table.ts'

const FIGURES = join(root, 'docs', 'figures.md')

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    json: { type: 'boolean', default: false },
    markdown: { type: 'boolean', default: false },
    write: { type: 'boolean', default: false },
    quick: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
})

/** Lines 19 and 20 use the same starts. */
const fileOf = (word: string) => (word === '20' ? 19 : Number(word))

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
  console.log('npm run bench [-- LINE…] [--quick] [--json] [--markdown] [--write]\nLines:')
  for (const file of files) console.log(`  ${file.slice(0, -3).replace('-', ' ')}`)
  process.exit(0)
}
const wanted = files.filter(isWanted)
if (wanted.length === 0) {
  console.error(`No such line. Lines: ${files.map((f) => f.slice(0, -3)).join(', ')}.`)
  process.exit(2)
}
if (values.write && values.quick) {
  console.error('The results of --quick mean nothing. Leave it out to use --write.')
  process.exit(2)
}

installPeers()
const lines: Result[] = []
let failed = false
for (const file of wanted) {
  const began = moment()
  try {
    const { line } = (await import(`./lines/${file}`)) as { line: Line }
    const results = await line.run({ quick: values.quick, rounds: values.quick ? 2 : 5 })
    results.forEach(show)
    lines.push(...results)
    if (values.write) writeFileSync(FIGURES, withResults(readFileSync(FIGURES, 'utf8'), results))
  } catch (error) {
    failed = true
    console.error(`bench: line ${file} failed:`, error)
  }
  say(`       ${file.slice(0, -3)} took ${((moment() - began) / 1000).toFixed(1)} s`)
}
if (values.markdown) console.log(tableIn(withResults(readFileSync(FIGURES, 'utf8'), lines)))
if (values.json) console.log(JSON.stringify({ lines }, null, 2))
say(`${lines.filter((l) => l.met).length} of ${lines.length} targets met`)
process.exit(failed || lines.some((l) => !l.met) ? 1 : 0)
