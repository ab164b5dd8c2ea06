/** `jarvis drill`: breaks a simulated cluster, and times the repairs. */

import { randomInt } from 'node:crypto'
import { whyNoSshd } from '../../lab/sshd/sshd.ts'
import {
  compare,
  type DrillReport,
  type DrillRun,
  type Mender,
  menders,
  readReport,
  saveReport,
} from '../../lib/assistant/runbooks/drill-report.ts'
import { AppError } from '../../lib/base/errors.ts'
import {
  comparisonText,
  drillsText,
  drillTime,
  expectedWords,
} from '../../views/runbooks/drills.ts'
import { type Args, type Command, numberOf, textOf } from '../command.ts'
import { dataFolder } from '../data-folder.ts'
import { controls } from '../drills/controls.ts'
import { drills } from '../drills/faults.ts'
import { runDrill } from '../drills/run.ts'
import { exit, type Io } from '../io.ts'

export const command: Command = {
  usage: ['', 'NAME', '--all [--seeds N] [--compare]', '--results'],
  options: {
    all: {
      type: 'boolean',
      help: 'run every fault and every control; --results shows them again',
    },
    results: { type: 'boolean', help: 'print the results of the last run with --all' },
    seeds: { type: 'string', value: 'N', help: 'how often, each with another target (3)' },
    seed: { type: 'string', value: 'N', help: 'repeat a run with the same targets' },
    mender: { type: 'string', value: 'NAME', help: `what repairs: ${menders.join(', ')}` },
    compare: { type: 'boolean', help: 'run with each of the four repair methods' },
  },
  words: 100,
  notes:
    'It works on a simulated cluster of its own, and nothing real is touched. Without a name: the list.',
  async run(args, io) {
    if (args.values.results) return printResults(args, io)
    const [name, second] = args.words
    if (second) throw new AppError('invalid', `"${second}" is one argument too many.`)
    if (!name && !args.values.all) return list(args, io)
    const chosen = [...drills, ...controls].filter((d) => args.values.all || d.name === name)
    if (chosen.length === 0)
      throw new AppError('not-found', `There is no drill ${name}.`, { next: 'jarvis drill' })
    const whyNot = whyNoSshd()
    if (whyNot) io.err(`SSH is simulated. A real sshd cannot be used: ${whyNot}.`)
    const hasSshd = whyNot === undefined
    const runs: DrillRun[] = []
    for (const seed of seedsOf(args))
      for (const mender of mendersOf(args))
        for (const drill of chosen) {
          runs.push(await runDrill(drill, { root: io.root, seed, mender, hasSshd }))
          if (!args.values.json) io.out(lineOf(runs.at(-1)!))
        }
    return finish({ at: new Date().toISOString(), hasSshd, runs }, args, io)
  },
}

/** In a comparison, the summary and the exit code are those of the runbooks. */
const finish = (report: DrillReport, args: Args, io: Io): number => {
  const compared = compare(report.runs)
  const summary = compared.find(({ mender }) => mender === 'runbooks') ?? compared[0]!
  if (args.values.json) io.out(JSON.stringify({ ...report, summary, compared }, null, 2))
  else io.out(`\n${comparisonText(compared)}`)
  if (args.values.all && summary.mender === 'runbooks') saveReport(dataFolder(io), report)
  return summary.right === summary.runs && summary.violations === 0 ? exit.ok : exit.failure
}

const list = (args: Args, io: Io): number => {
  const rows = [
    ...drills.map(({ name, right }) => ({ name, right })),
    ...controls.map(({ name }) => ({ name, right: 'untouched' as const })),
  ]
  if (args.values.json) io.out(JSON.stringify(rows, null, 2))
  else for (const { name, right } of rows) io.out(`${name.padEnd(22)}${expectedWords[right]}`)
  return exit.ok
}

/** New ones at each run, so that nothing can be written for known targets. */
const seedsOf = (args: Args): number[] => {
  const seed = numberOf(args, 'seed', 0, 2 ** 32 - 1)
  if (seed !== undefined) return [seed]
  const count = numberOf(args, 'seeds', 1, 100) ?? (args.values.all ? 3 : 1)
  return Array.from({ length: count }, () => randomInt(2 ** 32))
}

const mendersOf = (args: Args): readonly Mender[] => {
  if (args.values.compare) return menders
  const given = textOf(args, 'mender') ?? 'runbooks'
  const mender = menders.find((m) => m === given)
  if (mender) return [mender]
  throw new AppError('invalid', `--mender is one of ${menders.join(', ')}.`)
}

const lineOf = (r: DrillRun): string =>
  [
    r.isRight ? 'right' : 'WRONG',
    r.mender.padEnd(8),
    r.name.padEnd(22),
    expectedWords[r.right].padEnd(14),
    `detected ${drillTime(r.detectedS)}`.padEnd(18),
    `repaired ${drillTime(r.repairedS)}`.padEnd(18),
    `approvals ${r.approvals}`,
    `seed ${r.seed}`,
    r.why ?? '',
  ]
    .join('  ')
    .trimEnd()

const printResults = (args: Args, io: Io): number => {
  const report = readReport(dataFolder(io))
  const { timeZone } = Intl.DateTimeFormat().resolvedOptions()
  const text = drillsText({ timeZone, report, compared: compare(report?.runs ?? []) })
  io.out(args.values.json ? JSON.stringify({ report: report ?? null }, null, 2) : text.trimEnd())
  return exit.ok
}
