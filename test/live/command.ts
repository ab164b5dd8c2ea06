/** `npm run test:real -- live`: checks the options, asks, and runs the live drills. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Args, type Command, helpOf, numberOf, readArgs, textOf } from '../../cli/command.ts'
import { exit, type Io } from '../../cli/io.ts'
import { reportErrors } from '../../cli/run.ts'
import { tokenFor } from '../../lib/base/config/cluster.ts'
import { loadConfig } from '../../lib/base/config/config.ts'
import { type Db, openDb } from '../../lib/base/db/db.ts'
import { migrate, readMigrations } from '../../lib/base/db/migrate.ts'
import { AppError } from '../../lib/base/errors.ts'
import { createHostKeys } from '../../lib/cluster/ssh/host-keys.ts'
import { createChild } from './child.ts'
import { discover } from './discover.ts'
import { compareRestarts, compareServices, type LiveResult } from './judge.ts'
import { cardsOf } from './network.ts'
import { HEADER, lineOf, planText, summaryText } from './report.ts'
import { runLive } from './run.ts'
import { chooseDrills, liveDrills } from './schedule.ts'
import { openTarget, type RealConfig, type Target } from './target.ts'
import type { LiveDrill } from './trial.ts'

const DATABASE = 'jarvis.db'

const options: Command['options'] = {
  list: { type: 'boolean', help: 'list the drills' },
  yes: { type: 'boolean', help: 'do not ask before creating guests' },
  config: { type: 'string', value: 'FILE', help: 'the jarvis.yaml of the cluster' },
  node: { type: 'string', value: 'NODE', help: 'where the guests run (the first node)' },
  template: {
    type: 'string',
    value: 'VOLUME',
    help: 'container template (Debian or Ubuntu)',
  },
  storage: { type: 'string', value: 'NAME', help: 'storage for the disks of containers' },
  network: {
    type: 'string',
    value: 'CARD',
    help: 'also break services, in guests with this card (bridge=vmbr0,ip=dhcp)',
  },
  'at-once': { type: 'string', value: 'N', help: 'drills in parallel (3)' },
  disposable: {
    type: 'string',
    value: 'NODE',
    help: 'also break, reboot and reset this node',
  },
  'disposable-cluster': {
    type: 'boolean',
    help: 'also update that node, use HA, and break the other nodes',
  },
  'vm-image': {
    type: 'string',
    value: 'FILE',
    help: 'a disk image of Debian on the node, for the drills with a real VM',
  },
  'reset-command': {
    type: 'string',
    value: 'COMMAND',
    help: 'power-cycles that node; runs on this machine',
  },
}

const command: Command = {
  usage: ['[NAME…] [--disposable NODE]'],
  options,
  words: 100,
  run: (args, io) => drillLive(args, io),
}

/** Returns the exit code. */
export const runLiveCommand = (argv: string[], io: Io): Promise<number> =>
  reportErrors(argv, io, async () => {
    const args = readArgs(command, argv)
    if (!args.values.help) return command.run(args, io)
    const help = helpOf('live', 'break guests of its own on a real cluster', command)
    io.out(help.replaceAll('jarvis live', 'npm run test:real -- live'))
    return exit.ok
  })

const drillLive = async (args: Args, io: Io): Promise<number> => {
  if (args.values.list) return list(args, io)
  const disposable = textOf(args, 'disposable')
  const drills = chooseDrills(
    args.words,
    disposable !== undefined,
    args.values['disposable-cluster'] === true,
  )
  const network = textOf(args, 'network')
  const cards = network === undefined ? undefined : cardsOf(network)
  const config = realConfig(args, io)
  const node = chooseNode(config, textOf(args, 'node'), disposable)
  const folder = mkdtempSync(join(tmpdir(), 'jarvis-drill-'))
  try {
    const db = await copyHostKeys(config, folder, io)
    const target = openTarget(config, node, db, io.clock)
    try {
      return await askAndRun({ config, target, folder, drills, cards }, args, io)
    } finally {
      target.close()
      db.close()
    }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

const list = (args: Args, io: Io): number => {
  const rows = liveDrills.map(({ name, is, touchesNode = false, touchesCluster = false }) => ({
    name,
    is,
    touchesNode,
    touchesCluster,
  }))
  if (args.values.json) io.out(JSON.stringify(rows, null, 2))
  else
    for (const { name, is, touchesNode, touchesCluster } of rows)
      io.out(
        `${name.padEnd(28)}${is}${touchesNode ? ', needs --disposable' : ''}${touchesCluster ? ' and --disposable-cluster' : ''}`,
      )
  return exit.ok
}

const realConfig = (args: Args, io: Io): RealConfig => {
  const env = { ...io.env, JARVIS_CONFIG: textOf(args, 'config') ?? io.env.JARVIS_CONFIG }
  const config = loadConfig({ root: io.root, cwd: io.cwd, env })
  const { cluster, ssh, data } = config
  const hasAccess =
    cluster && tokenFor(cluster, 'operate') && (ssh.identity.keyFile || ssh.identity.agent)
  if (hasAccess && existsSync(join(data, DATABASE))) return { ...config, cluster }
  throw new AppError(
    'invalid',
    'Live drills need a real Proxmox node: a jarvis.yaml with an operate token and an SSH key for root, and its data folder with the accepted host keys.',
    { next: 'Run jarvis setup, or name them with JARVIS_CONFIG (or --config) and JARVIS_DATA.' },
  )
}

const chooseNode = ({ cluster }: RealConfig, wanted?: string, disposable?: string): string => {
  const names = cluster.nodes.map(({ name }) => name)
  const node = wanted ?? disposable ?? names[0]!
  if (!names.includes(node))
    throw new AppError(
      'invalid',
      `There is no node ${node} in the configuration, only ${names.join(', ')}.`,
    )
  if (disposable !== undefined && disposable !== node)
    throw new AppError('invalid', '--node and --disposable must name the same node.')
  return node
}

/** Creates the database of the drill's Jarvis. Nothing else of the owner's data gets into it. */
export const copyHostKeys = async (
  { data, root }: RealConfig,
  folder: string,
  { clock }: Pick<Io, 'clock'>,
): Promise<Db> => {
  const source = await openDb(join(data, DATABASE))
  const keys = createHostKeys({ db: source, clock }).list()
  source.close()
  const db = await openDb(join(folder, DATABASE))
  migrate(db, readMigrations(join(root, 'migrations')))
  for (const key of keys) createHostKeys({ db, clock }).accept(key.host, key, key.acceptedBy)
  return db
}

type Prepared = {
  config: RealConfig
  target: Target
  folder: string
  drills: LiveDrill[]
  cards: string[] | undefined
}

const askAndRun = async (
  { config, target, folder, drills, cards }: Prepared,
  args: Args,
  io: Io,
): Promise<number> => {
  const { clock } = io
  const { node } = target
  const isDisposable = textOf(args, 'disposable') !== undefined
  const atOnce = numberOf(args, 'at-once', 1, 20) ?? 3
  const resetCommand = textOf(args, 'reset-command')
  const site = await discover(target, {
    template: textOf(args, 'template'),
    storage: textOf(args, 'storage'),
    canPowerOn: resetCommand !== undefined,
    cards,
    vmImage: textOf(args, 'vm-image'),
  })
  io.err(planText(node, site, drills, isDisposable))
  if (!args.values.yes && !(io.isTTY && /^y/i.test(await io.ask('Go on? (yes or no)', 'no'))))
    throw new AppError('invalid', 'Nothing was created.', {
      next: 'To run without a question, add --yes.',
    })

  const stop = new AbortController()
  const stopListening = io.onSignal(() => {
    io.err('Stopping. The drill removes what it has made, which can take some minutes.')
    stop.abort()
  })
  const print = args.values.json ? io.err : io.out
  const began = clock.now()
  const results: LiveResult[] = []
  print(`\n${HEADER}`)
  const { problems, seen } = await runLive({
    ...{ target, site, clock, drills, isDisposable, atOnce },
    child: createChild(config, folder, io),
    signal: stop.signal,
    resetCommand,
    say: io.err,
    onResult(result) {
      results.push(result)
      print(lineOf(result))
    },
  }).finally(stopListening)
  if (stop.signal.aborted) problems.push('The run was interrupted.')

  const tookS = Math.round((clock.now() - began) / 1000)
  const report = {
    ...{ at: new Date(began).toISOString(), node, version: site.version, tookS, load: loadavg() },
    crashEvidence: isDisposable ? 'on' : site.evidence,
    results,
    restarts: compareRestarts(results) ?? null,
    services: compareServices(results) ?? null,
    problems,
    incidents: seen?.incidents ?? [],
    alerts: seen?.alerts ?? [],
  }
  if (args.values.json) io.out(JSON.stringify(report, null, 2))
  print([`\n${summaryText(results)}`, ...problems, `Took ${Math.ceil(tookS / 60)} min.`].join('\n'))
  return problems.length === 0 && results.every(({ verdict }) => verdict !== 'wrong')
    ? exit.ok
    : exit.failure
}
