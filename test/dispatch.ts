/** Runs what `npm run test:real -- NAME` or `npm run bench -- NAME` names, or lists the names. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'

type Program = { does: string; files: string[]; args?: string[]; env?: Record<string, string> }

const program = (does: string, ...files: string[]): Program => ({ does, files })

const SCRIPTS: Record<string, Record<string, Program>> = {
  'test:real': {
    claude: { ...program('Claude Code in containers', 'test/claude/run.ts'), args: ['claude'] },
    conformance: program('the official MCP test suite', 'test/conformance/run.ts'),
    diagnoses: program("a running model's diagnoses of faults", 'test/model/diagnoses.ts'),
    docker: program("the manual's commands with Docker", 'test/docker/run.ts'),
    environments: program(
      'environments in containers',
      'test/environments/builds.ts',
      'test/environments/flows.ts',
    ),
    'environments-use': program('the daily use of environments', 'test/environments/daily-use.ts'),
    faults: {
      ...program("the demo's faults in a browser", 'test/browser/faults.test.ts'),
      env: { FAULTS: '.' },
    },
    investigations: program('whether investigations fit a model', 'test/model/investigations.ts'),
    live: program('drills on a real Proxmox node', 'test/live/main.ts'),
    looks: program('overflow, overlaps and accessibility of pages', 'test/looks/run.ts'),
    model: program('the chat with a llama-server', 'test/model/run.ts'),
    opencode: { ...program('OpenCode in containers', 'test/claude/run.ts'), args: ['opencode'] },
    screens: {
      ...program(
        'new screenshots for the manual',
        'test/browser/terminal-screens.test.ts',
        'test/browser/animation.ts',
        'test/browser/manual-screens.ts',
      ),
      env: { SCREENS: '1' },
    },
    simulate: program('seeded histories', 'test/simulate/run.ts'),
    smoke: program('the server under Node, Deno and Bun', 'test/smoke.ts'),
    updaters: program('what Jarvis reads in the community scripts', 'test/updaters.ts'),
    upstream: program('what Proxmox and the scripts have changed', 'test/upstream/run.ts'),
  },
  bench: {
    apps: program('looks into the guests of the test bed', 'bench/apps.ts'),
    baseline: program('the comparison of 100,000 files with their baseline', 'bench/baseline.ts'),
    changes: program('the record of changes during a year', 'bench/changes/year.ts'),
    container: program('the container beside the bare server', 'bench/container.ts'),
    heavy: program('the server under extreme loads', 'bench/heavy/run.ts'),
    idle: program('an idle server beside another checkout', 'bench/idle.ts'),
    lines: program('the table of targets, or some of its rows', 'bench/run.ts'),
    log: program('ten viewers of a live log', 'bench/live-log.ts'),
    look: program('looks into containers on a real node', 'bench/look.ts'),
    node: program('all of Jarvis on a real node', 'bench/node.ts'),
    outages: program('many outages at once', 'test/simulate/many-outages.ts'),
    pages: program('idle pages beside the dashboard of another checkout', 'bench/idle-pages.ts'),
    peers: program('Jarvis beside other dashboards', 'bench/compare/run.ts'),
    pools: program('readings of ZFS and Ceph on a real node', 'bench/pools.ts'),
    space: program('the look at a million files', 'bench/space.ts'),
    update: program('an update of a VM on a real node', 'bench/update.ts'),
  },
}

const [script = '', name = '', ...rest] = process.argv.slice(2)
const programs = new Map(Object.entries(SCRIPTS[script] ?? {}))
const chosen = programs.get(name)
if (!chosen) {
  const isWrong = !['', '--help'].includes(name)
  if (isWrong) console.error(`There is no "${name}".`)
  console.error(`Usage: npm run ${script} -- NAME [ARGUMENT…]\n`)
  for (const [one, { does }] of programs) console.error(`  ${one.padEnd(18)}${does}`)
  process.exit(name === '--help' ? 0 : 2)
}

for (const file of chosen.files) {
  const path = join(import.meta.dirname, '..', file)
  const args = [...(chosen.args ?? []), ...(file === chosen.files.at(-1) ? rest : [])]
  const child = spawn(process.execPath, [...process.execArgv, path, ...args], {
    stdio: 'inherit',
    env: { ...process.env, ...chosen.env },
  })
  // An interrupted program still removes its guests and containers, so this process waits for it.
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => child.kill(signal))
  const [code] = await once(child, 'exit')
  if (code !== 0) process.exit(code ?? 1)
}
