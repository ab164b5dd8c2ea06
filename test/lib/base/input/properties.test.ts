/** What holds for all input: of the reader of values and files, of shell commands, and of flags. */
import { execFileSync } from 'node:child_process'
import fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parse, stringify } from 'yaml'
import { type Command, readArgs } from '../../../../cli/command.ts'
import { AppError } from '../../../../lib/base/errors.ts'
import { decodeText } from '../../../../lib/base/input/text.ts'
import * as values from '../../../../lib/base/input/values.ts'
import { minuteText } from '../../../../lib/base/time-window.ts'
import { parseYaml } from '../../../../lib/base/yaml/parse-yaml.ts'
import { createCommandPolicy } from '../../../../lib/safety/commands/command-policy.ts'
import {
  type CommandStep,
  parseLine,
  rebuildLine,
  serialise,
} from '../../../../lib/safety/commands/syntax.ts'
import { readSource } from '../../../../lib/workspaces/environments/files/resolve.ts'

const properties = suite('properties of input')

/** For a longer search: RUNS=100000 SEED=2 npm test -- input/properties */
const runs = { seed: Number(process.env.SEED ?? 1), numRuns: Number(process.env.RUNS ?? 200) }
const always = <T>(name: string, input: fc.Arbitrary<T>, check: (value: T) => void) =>
  properties(name, () => fc.assert(fc.property(input, check), runs))

const textOf = (...pieces: string[]) =>
  fc.array(fc.constantFrom(...pieces), { maxLength: 14, size: 'max' }).map((all) => all.join(''))
const space = fc.constantFrom('', ' ', '\u00a0')

always(
  'text survives UTF-8, and UTF-16 with a byte order mark',
  fc.string({ unit: 'grapheme' }),
  (rest) => {
    const text = `a:${rest}`
    const marked = Buffer.from(`\ufeff${text}`, 'utf16le')
    const plain = [Buffer.from(text), Buffer.from(`\ufeff${text}`), marked]
    for (const bytes of [...plain, Buffer.from(marked).swap16()]) assert.is(decodeText(bytes), text)
  },
)

always(
  'a number as a country writes it is read right, or refused with the cause',
  fc.tuple(
    fc.nat(99_999_999),
    fc.constantFrom(1, 10, 100),
    fc.constantFrom('en', 'de', 'fr', 'de-CH'),
  ),
  ([digits, divisor, locale]) => {
    for (const number of [digits / divisor, (digits % 100_000) / divisor]) {
      const text = number.toLocaleString(locale)
      const read = values.parseNumber(text, true)
      if (read === undefined) assert.ok(values.whyUnclear(text), text)
      else assert.is(read, number, text)
    }
  },
)

always(
  'the durations of the releases keep their length, in every spelling',
  fc.tuple(
    fc.integer({ min: 1, max: 9999 }),
    space,
    fc.constantFrom<[number, ...string[]]>(
      [1, 's', 'sec', 'Seconds'],
      [60, 'm', 'min', 'MINUTES'],
      [3600, 'h', 'H', 'hours'],
      [86_400, 'd', 'day', 'Days'],
      [604_800, 'w', 'weeks'],
    ),
  ),
  ([count, gap, [seconds, ...names]]) => {
    for (const name of names)
      assert.is(values.parseDuration(count + gap + name), count * seconds * 1000)
  },
)

always(
  'sizes count in 1024s',
  fc.tuple(fc.nat(999), space, fc.constantFrom('G', 'gb', 'GiB')),
  (typed) => assert.is(values.parseAmount(typed.join(''), { unit: 'MiB' }), typed[0] * 1024),
)

always('a time of day is the same on both clocks', fc.nat(24 * 60 - 1), (minute) => {
  const [hour, rest] = [Math.floor(minute / 60), minuteText(minute).slice(2)]
  for (const text of [
    minuteText(minute),
    hour + rest,
    `${hour % 12 || 12}${rest} ${hour < 12 ? 'am' : 'PM'}`,
  ])
    assert.is(values.parseTimeOfDay(text), minute, text)
})

always(
  'no text becomes a value that is no number',
  textOf(...'0159.,:- %$eGMhdm', 'pm'),
  (text) => {
    const { parseNumber, parseDuration, parseSize, parseTimeOfDay } = values
    for (const parse of [parseNumber, parseDuration, parseSize, parseTimeOfDay])
      assert.ok(Number.isFinite(parse(text) ?? 0), text)
  },
)

const YAML_PIECES = [
  ...'[]{},-:#|"\'\n\t\u00a0 ',
  ': ',
  '\n  ',
  '&a ',
  '*a',
  '<<: ',
  '? ',
  '!!set ',
  'null',
  '1,5',
]
const KEYS = [
  'platform: ',
  'memory: ',
  'provision: ',
  'files: ',
  'packages: ',
  'services: ',
  '__proto__: ',
]
always('any text is a valid file or has mistakes', textOf(...YAML_PIECES, ...KEYS), (text) => {
  const { own, mistakes } = readSource(text)
  assert.ok(own || mistakes.length > 0)
})

always(
  'what a program wrote as YAML is read as the standard says',
  fc.dictionary(textOf(...'ab'), fc.oneof(textOf(...YAML_PIECES, 'a'), fc.array(fc.integer())), {
    maxKeys: 4,
    noNullPrototype: true,
  }),
  (top) => assert.equal(parseYaml(stringify({ top })).raw, parse(stringify({ top }))),
)

const SHELL_PIECES = [
  ...' \'"\\$`;|&<>(){}[]*?~#!=\n-/ax',
  '  ',
  '&&',
  '2>&1',
  '>/dev/null',
  '$(',
  'ls ',
  'df ',
]
const line = fc
  .tuple(fc.constantFrom('', 'ls ', 'echo '), textOf(...SHELL_PIECES))
  .map((all) => all.join(''))
const shell = createCommandPolicy()

always('quoted words come back as one command with these words', fc.array(fc.string()), (words) => {
  const read = parseLine(serialise(['echo', ...words]))
  assert.equal(read.ok && read.steps.map(({ args }) => args.map((arg) => arg.value)), [
    ['echo', ...words],
  ])
})

always('the line that runs means what the judged line means', line, (text) => {
  const read = parseLine(text)
  if (!read.ok) return assert.is(shell.judge(text).runnable, false)
  const meaning = (steps: CommandStep[]) =>
    steps.map((step) => [
      step.operator,
      step.args.map(({ value, glob }) => [value, glob]),
      step.redirects.join(' '),
    ])
  const again = parseLine(rebuildLine(read.steps))
  assert.equal(again.ok && meaning(again.steps), meaning(read.steps))
})

always(
  'no line before it makes a destructive command harmless',
  fc.tuple(line, fc.constantFrom('; ', ' && ', ' | ', '\n')),
  (parts) => {
    const text = `${parts.join('')}rm -rf /etc`
    const read = parseLine(text)
    const isArgument = read.ok && read.steps.at(-1)!.args[0]!.value !== 'rm'
    assert.ok(isArgument || shell.judge(text).tier !== 'GREEN', text)
  },
)

properties('bash gets the very words that were judged', () => {
  const cases = fc
    .sample(textOf(...' \'"\\ax=-#!{},:', "''", '\\ ', '$'), { ...runs, numRuns: runs.numRuns * 5 })
    .flatMap((words) => {
      const text = `printf '<%s>' first ${words}`
      const read = parseLine(text)
      return read.ok ? [{ text: rebuildLine(read.steps), args: read.steps[0]!.args.slice(2) }] : []
    })
  const input = cases.map(({ text }) => `eval ${serialise([text])}; echo\n`).join('')
  const printed = execFileSync('bash', { input, encoding: 'utf8', maxBuffer: 2 ** 28 }).split('\n')
  assert.ok(cases.length > runs.numRuns)
  for (const [i, { text, args }] of cases.entries())
    assert.is(args.map(({ value }) => `<${value}>`).join(''), printed[i], text)
})

const command: Command = {
  usage: [],
  words: 1,
  options: { name: { type: 'string', help: '' } },
  run: async () => 0,
}

always('the value of a flag arrives unchanged', fc.string({ unit: 'grapheme' }), (name) =>
  assert.is(readArgs(command, [`--name=${name}`]).values.name, name),
)

always(
  'any arguments are read, or refused as invalid',
  fc.array(textOf('-', '--', 'name', 'json', '=', ' ', 'x'), { maxLength: 3 }),
  (argv) => {
    try {
      const { words, values } = readArgs(command, argv)
      assert.ok(words.length <= 1 || values.help)
    } catch (error) {
      assert.is(error instanceof AppError && error.kind, 'invalid')
    }
  },
)

properties.run()
