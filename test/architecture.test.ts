/** Checks the architecture: which module may import which, folder sizes, and a few rules of the code. */
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join, normalize, relative } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'

const root = join(import.meta.dirname ?? '.', '..')
const architecture = suite('architecture')

/** Module → modules that it may import at run time. Add a new dependency in the commit that needs it. */
const arrows: Record<string, string[]> = {
  base: [],
  proxmox: ['base'],
  pbs: ['base', 'proxmox'],
  live: ['base'],
  db: ['base'],
  'wake-on-lan': ['base', 'db'],
  ssh: ['base', 'db'],
  llm: ['base', 'db'],
  audit: ['base', 'db'],
  certificates: ['base'],
  secrets: ['base', 'db'],
  voice: ['base'],
  auth: ['base', 'db'],
  memory: ['base', 'db'],
  safety: ['base', 'db'],
  events: ['base', 'db'],
  periodic: ['base', 'db'],
  schedules: ['base', 'safety'],
  jobs: ['base', 'db'],
  setup: [
    'base',
    'pbs',
    'db',
    'proxmox',
    'ssh',
    'cluster',
    'problems',
    'auth',
    'secrets',
    'certificates',
    'environments',
    'alerts',
    'periodic',
    'jobs',
    'restores',
  ],
  cluster: ['base', 'db', 'events', 'proxmox', 'ssh'],
  changes: ['base', 'db', 'cluster', 'safety'],
  checks: ['base', 'db'],
  applications: ['base', 'db', 'cluster', 'checks'],
  'app-logs': ['base', 'cluster', 'sites'],
  outages: ['base', 'cluster', 'applications', 'checks', 'changes'],
  problems: ['base', 'cluster', 'applications', 'checks', 'outages'],
  incidents: ['base', 'db', 'cluster', 'applications', 'events', 'outages', 'problems'],
  alerts: ['base', 'db', 'incidents', 'outages', 'problems'],
  sites: ['base', 'ssh'],
  terminals: ['base', 'db', 'ssh', 'cluster', 'audit'],
  consoles: ['base', 'proxmox', 'terminals'],
  tools: [
    'applications',
    'base',
    'pbs',
    'db',
    'proxmox',
    'ssh',
    'cluster',
    'outages',
    'problems',
    'incidents',
    'safety',
    'audit',
    'events',
    'memory',
    'claude',
    'changes',
    'trials',
    'environments',
    'job-steps',
    'judge',
    'restores',
    'updates',
    'schedules',
    'space',
    'versions',
  ],
  versions: ['base', 'cluster', 'changes', 'jobs', 'job-steps', 'updates'],
  trials: [
    'applications',
    'base',
    'proxmox',
    'cluster',
    'changes',
    'outages',
    'problems',
    'jobs',
    'job-steps',
    'judge',
    'restores',
    'updates',
    'versions',
  ],
  space: ['base', 'proxmox', 'cluster', 'problems', 'jobs', 'job-steps', 'restores', 'updates'],
  'job-steps': ['base', 'proxmox', 'cluster', 'jobs'],
  judge: ['base', 'cluster', 'outages', 'problems', 'job-steps'],
  restores: [
    'base',
    'db',
    'proxmox',
    'cluster',
    'checks',
    'outages',
    'problems',
    'jobs',
    'job-steps',
    'judge',
    'schedules',
  ],
  updates: [
    'base',
    'changes',
    'checks',
    'db',
    'proxmox',
    'cluster',
    'problems',
    'jobs',
    'job-steps',
    'judge',
    'restores',
    'schedules',
  ],
  runbooks: [
    'db',
    'proxmox',
    'cluster',
    'base',
    'outages',
    'problems',
    'incidents',
    'tools',
    'jobs',
    'job-steps',
    'judge',
    'changes',
    'trials',
    'versions',
    'llm',
  ],
  claude: ['base', 'db', 'jobs'],
  projects: ['base', 'db', 'proxmox', 'safety', 'jobs'],
  environments: ['base', 'db', 'proxmox', 'ssh', 'jobs', 'job-steps', 'checks', 'restores'],
  mcp: ['base', 'llm', 'tools', 'auth'],
  openai: ['base', 'tools', 'chat', 'auth'],
  chat: ['base', 'db', 'checks', 'events', 'llm', 'tools', 'memory', 'trials'],
  wiring: ['base', 'lib'],
  views: ['base'],
  routes: ['base', 'views', 'lib'],
  cli: ['base', 'views', 'routes', 'lib', 'lab', 'jarvis'],
  jarvis: ['base', 'views', 'routes', 'lib', 'lab', 'cli'],
  lab: ['base'],
}

/** Folders with more files than this are split by noun. */
const MOST_FILES = 35
/** These folders are lists, with one file for each entry. */
const LISTS = [
  'lib/incidents/problems/subjects',
  'lib/incidents/alerts/channels',
  'cli/commands',
  'views/panels',
]

/** The module of a file: its folder in lib/, or its top folder. Configuration belongs to the base. */
const moduleOf = (file: string): string => {
  const [top = '', folder = ''] = file.split('/')
  if (top === 'lib') return folder === 'config' ? 'base' : folder
  return file.includes('/') ? top : 'jarvis'
}

const sources = ['lib', 'routes', 'views', 'cli', 'lab']
  .flatMap((dir) =>
    readdirSync(join(root, dir), { recursive: true, encoding: 'utf8' }).map((f) => `${dir}/${f}`),
  )
  .filter((file) => file.endsWith('.ts'))
  .concat('jarvis.ts')
const textOf = (file: string) => readFileSync(join(root, file), 'utf8')

type Import = { from: string; to: string }
const statement =
  /^\s*(?:import|export)\s+(?!type\s)[^;']*?from\s+'(\.[^']+)'|import\('(\.[^']+)'\)/gms

const importsOf = (file: string): Import[] =>
  [
    ...textOf(file)
      .replace(/typeof import\([^)]*\)/g, '')
      .matchAll(statement),
  ]
    .filter((m) => !importsOnlyTypes(m[0]))
    .map((m) => ({
      from: file,
      to: relative(root, normalize(join(root, dirname(file), m[1] ?? m[2]!))),
    }))

/** `import { type A, type B } from` is removed at build time. */
const importsOnlyTypes = (text: string) => {
  const names = text.match(/\{([^}]*)\}/)?.[1]
  return (
    names !== undefined &&
    /^\s*(import|export)\s*\{/.test(text) &&
    names
      .split(',')
      .filter((n) => n.trim())
      .every((n) => n.trim().startsWith('type '))
  )
}

const libModules = new Set(readdirSync(join(root, 'lib')))
const isAllowed = (from: string, to: string) => {
  const may = arrows[from] ?? []
  return from === to || may.includes(to) || (may.includes('lib') && libModules.has(to))
}

architecture('every module is in the table of allowed imports', () => {
  assert.equal(
    [...new Set(sources.map(moduleOf))].filter((name) => !(name in arrows)),
    [],
  )
})

architecture('modules import only what the table allows', () => {
  const wrong = sources
    .flatMap(importsOf)
    .filter(({ from, to }) => !isAllowed(moduleOf(from), moduleOf(to)))
    .map(({ from, to }) => `${from} imports ${to}`)
  assert.equal(wrong, [])
})

architecture('modules have no circular imports', () => {
  const walk = (name: string, path: string[]): void => {
    assert.not.ok(path.includes(name), `circle: ${[...path, name].join(' → ')}`)
    for (const next of arrows[name] ?? [])
      if (next !== 'lib' && next !== name) walk(next, [...path, name])
  }
  for (const name of Object.keys(arrows)) if (!['jarvis', 'cli'].includes(name)) walk(name, [])
})

/** Groups of files that all reach each other by imports (Tarjan's algorithm). */
const circlesOf = (targetsOf: (file: string) => string[]): string[][] => {
  const [depths, stack, circles] = [new Map<string, number>(), [] as string[], [] as string[][]]
  const visit = (file: string): number => {
    if (depths.has(file)) return depths.get(file)!
    const depth = stack.push(file) - 1
    depths.set(file, depth)
    const lowest = Math.min(depth, ...targetsOf(file).map(visit))
    if (lowest < depth) return lowest
    const group = stack.splice(depth)
    for (const member of group) depths.set(member, Number.POSITIVE_INFINITY)
    if (group.length > 1) circles.push(group)
    return Number.POSITIVE_INFINITY
  }
  for (const file of sources) visit(file)
  return circles
}

const withTypes = (file: string): string[] =>
  [...textOf(file).matchAll(/(?:from |import\()'(\.[^']+\.ts)'/g)].map(([, path]) =>
    join(dirname(file), path!),
  )

architecture('no files import each other at run time', () => {
  assert.equal(
    circlesOf((file) => importsOf(file).map(({ to }) => to)),
    [],
  )
})

architecture('no circle of files crosses modules, types included', () => {
  assert.equal(
    circlesOf(withTypes).filter((files) => new Set(files.map(moduleOf)).size > 1),
    [],
  )
})

architecture('outages know nothing of problems, types included', () => {
  const imported = sources.filter((file) => moduleOf(file) === 'outages').flatMap(withTypes)
  assert.not(imported.some((file) => moduleOf(file) === 'problems'))
})

architecture('only the command line imports jarvis.ts', () => {
  assert.equal(
    sources.filter((file) => !file.startsWith('cli/') && withTypes(file).includes('jarvis.ts')),
    [],
  )
})

architecture('lib has no loose files, and no folder has too many', () => {
  const loose = readdirSync(join(root, 'lib'), { withFileTypes: true }).filter((e) => e.isFile())
  assert.equal(loose, [])
  const sizes = new Map<string, number>()
  for (const file of sources) sizes.set(dirname(file), (sizes.get(dirname(file)) ?? 0) + 1)
  assert.equal(
    [...sizes].filter(([folder, files]) => files > MOST_FILES && !LISTS.includes(folder)),
    [],
  )
})

architecture('no file only re-exports others', () => {
  assert.equal(
    sources.filter((file) => /^export \* from/m.test(textOf(file))),
    [],
  )
})

architecture('the time comes from the injected clock', () => {
  const wrong = sources
    .filter((f) => /^(lib|routes|views)\//.test(f) && f !== 'lib/base/clock.ts')
    .filter((f) => /\bDate\.now\(|\bnew Date\(\)|\bset(Timeout|Interval)\(/.test(textOf(f)))
  assert.equal(wrong, [])
})

architecture('restores, updates and prunes destroy only through lib/jobs/steps/destroy.ts', () => {
  const destroys =
    /\.(?:rollback|destroy|deleteSnapshot|deleteVolume|shutdown|reset|power)\(ref|\.(?:deleteVolume|power|destroy)\(|proxmox\.delete\(|\('DELETE'|\bforce:|zfs (?:destroy|rollback) "/
  const files = sources.filter((f) =>
    /^lib\/(?:job-steps|space|(?:tools\/)?(?:restores|updates))\//.test(f),
  )
  assert.equal(
    files.filter((f) => destroys.test(textOf(f))),
    ['lib/jobs/steps/destroy.ts'],
  )
})

architecture('only `ownerOf` says whose a backup, a snapshot or a check is', () => {
  const having = (pattern: RegExp) =>
    sources.filter((f) => /^(?:lib|routes|views)\//.test(f) && pattern.test(textOf(f))).sort()
  const asking = having(/\bownerOf(?:Backup)?\(|\bowners\??\.(?:of|readSamples)\(/)
  const listing = having(/\b(?:listBackups|listOnNode|listOnAllNodes)\b|storageContent\(.*'backup'/)
  assert.equal(
    listing.filter((f) => !asking.includes(f)),
    [
      // These look for backups that a card has named, or that they have just made.
      'lib/workspaces/environments/build/destroy-steps.ts',
      'lib/jobs/steps/destroy.ts',
      'lib/jobs/backups/back-up.ts',
      'lib/jobs/backups/protected-backups.ts',
      'lib/jobs/backups/prune-job.ts',
      'lib/tools/guests/backup.ts',
      'lib/jobs/trials/files/backup.ts',
      // These show what fills a storage.
      'routes/cluster/storage.ts',
      'routes/incidents/closer-look.ts',
    ],
  )
  assert.equal(having(/vzdump\/extractconfig/), ['lib/cluster/proxmox/files/archives.ts'])
  assert.equal(having(/\.macs\??\.some\(.*\.macs\b/), ['lib/base/ownership.ts'])
  // Jobs and their tools get the checks of a guest from `JobSite.checksOf`.
  const ofJobs = /^lib\/(?:job-steps|(?:tools\/)?(?:restores|updates))\//
  assert.equal(
    having(/check\.guest [!=]==/).filter((f) => ofJobs.test(f)),
    [],
  )
})

architecture('no view polls: pages follow the stream', () => {
  const wrong = sources.filter((f) => /hx-trigger="[^"]*\b(every\s|delay:)/.test(textOf(f)))
  assert.equal(wrong, [])
})

architecture('scripts use only the public interface of htmx', () => {
  const wrong = readdirSync(join(root, 'static'))
    .filter((f) => f.endsWith('.js'))
    .filter((f) => /\b_htmx\b|connection\.(reader|abortC|visibilityH)/.test(textOf(`static/${f}`)))
  assert.equal(wrong, [])
})

architecture('links are functions of lib/base/urls.ts', () => {
  const wrong = sources
    .filter((f) => /^views\//.test(f))
    .filter((f) => /(href|action)="\/[a-z]/.test(textOf(f)))
  assert.equal(wrong, [])
})

architecture(
  'answers are sent by routes/http/respond.ts, which removes invisible characters',
  () => {
    const wrong = sources
      .filter((f) => f.startsWith('routes/') && f !== 'routes/http/respond.ts')
      .filter((f) => /\bc\.(?:html|json)\(/.test(textOf(f)))
    assert.equal(wrong, [])
  },
)

architecture.run()
