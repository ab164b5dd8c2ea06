/** Checks the architecture: the order of the wings, folder sizes, and a few rules of the code. */
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join, normalize, relative } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'

const root = join(import.meta.dirname ?? '.', '..')
const architecture = suite('architecture')

/** The wings of lib/, and then what builds on them. Each imports only those before it. */
const WINGS = [
  'base',
  'safety',
  'cluster',
  'incidents',
  'jobs',
  'workspaces',
  'tools',
  'assistant',
  'startup',
]
const ORDER = [...WINGS, 'views', 'routes', 'lab', 'cli']

/** Folders with more files than this are split by noun. */
const MOST_FILES = 35
/** These folders are lists, with one file for each entry. */
const LISTS = [
  'lib/incidents/problems/subjects',
  'lib/incidents/alerts/channels',
  'cli/commands',
  'views/panels',
]

/** jarvis.ts starts the server for the command line, and counts as a part of it. */
const wingOf = (file: string): string =>
  file === 'jarvis.ts' ? 'cli' : file.replace(/^lib\//, '').split('/')[0]!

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

const withTypes = (file: string): string[] =>
  [...textOf(file).matchAll(/(?:from |import\()'(\.[^']+\.ts)'/g)].map(([, path]) =>
    join(dirname(file), path!),
  )

architecture('lib has nine wings, whose imports run one way, types included', () => {
  assert.equal(readdirSync(join(root, 'lib')).sort(), WINGS.toSorted())
  const rank = (file: string): number => ORDER.indexOf(wingOf(file))
  const backwards = sources.flatMap((from) =>
    withTypes(from)
      .filter((to) => rank(to) > rank(from))
      .map((to) => `${from} imports ${to}`),
  )
  assert.equal(backwards, [])
})

architecture('the tests of lib lie in its wings', () => {
  assert.equal(readdirSync(join(root, 'test/lib')).sort(), WINGS.toSorted())
})

architecture(
  'views are pure, so nothing that they load reaches a disk, a network or a process',
  () => {
    const loaded = new Set(sources.filter((file) => wingOf(file) === 'views'))
    for (const file of loaded) for (const { to } of importsOf(file)) loaded.add(to)
    const reachesOut =
      /^import (?!type)[^;']*'(?:node:(?:fs|https?|tls|dgram|child_process)|libsql|ssh2)\b/m
    assert.equal(
      [...loaded].filter((file) => reachesOut.test(textOf(file))),
      [],
    )
  },
)

architecture('the simulated cluster runs no code of the product but its base', () => {
  const ofLab = sources.filter((file) => wingOf(file) === 'lab').flatMap(importsOf)
  assert.equal(
    ofLab.filter(({ to }) => !['lab', 'base'].includes(wingOf(to))),
    [],
  )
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

architecture('no files import each other at run time', () => {
  assert.equal(
    circlesOf((file) => importsOf(file).map(({ to }) => to)),
    [],
  )
})

architecture('the diagnosis knows nothing of problems and repairs, types included', () => {
  const own = sources.filter((file) => file.startsWith('lib/incidents/diagnosis/'))
  assert.equal(
    own.flatMap(withTypes).filter((file) => wingOf(file) === 'incidents' && !own.includes(file)),
    [],
  )
})

architecture('only the command line imports jarvis.ts', () => {
  assert.equal(
    sources.filter((file) => !file.startsWith('cli/') && withTypes(file).includes('jarvis.ts')),
    [],
  )
})

architecture('no folder has too many files', () => {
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
    /^lib\/(?:jobs\/(?:steps|space|versions\/packages)|(?:jobs|tools)\/(?:backups|updates))\//.test(
      f,
    ),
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
    ].sort(),
  )
  assert.equal(having(/vzdump\/extractconfig/), ['lib/cluster/proxmox/files/archives.ts'])
  assert.equal(having(/\.macs\??\.some\(.*\.macs\b/), ['lib/base/ownership.ts'])
  // Jobs and their tools get the checks of a guest from `JobSite.checksOf`.
  const ofJobs =
    /^lib\/(?:jobs\/(?:steps|versions\/packages)|(?:jobs|tools)\/(?:backups|updates))\//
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
