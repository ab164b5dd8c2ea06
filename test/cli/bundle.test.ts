/** The bundle behaves like its sources, but runs a module only when it is used. */
import {
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openArchive, type Part, writeArchive } from '../../cli/bundle/archive.ts'
import { createLoader } from '../../cli/bundle/loader.ts'
import { sourceLists } from '../../cli/bundle/source-lists.ts'
import { split } from '../../cli/bundle/split.ts'

const root = join(import.meta.dirname ?? '.', '../..')
const bundle = suite<{ folder: string; file: string }>('bundle')
bundle.before.each((t) => {
  t.folder = mkdtempSync(join(tmpdir(), 'jarvis-parts-'))
  t.file = join(t.folder, 'jarvis.parts')
})
bundle.after.each((t) => rmSync(t.folder, { recursive: true }))

const giving = (name: string, text: string): Part => ({
  name,
  source: `(function(){return "${text}"})`,
})

/** Stores a part that gives "from source" with compiled code that gives "from cached". */
const writeWithOtherCache = (file: string) => {
  const other = createLoader(() => giving(file, 'from cached'), file)
  other.load(0)
  writeArchive(file, [{ ...giving(file, 'from source'), cache: other.cacheOf(0) }])
}
const firstIn = (file: string) => createLoader(openArchive(file), file).load(0)

bundle('an intact cache is used', ({ file }) => {
  writeWithOtherCache(file)
  assert.is(firstIn(file), 'from cached')
})
bundle('a cache with a damaged byte is ignored', ({ file }) => {
  writeWithOtherCache(file)
  const bytes = readFileSync(file)
  bytes.write('X', bytes.indexOf('from cached'))
  writeFileSync(file, bytes)
  assert.is(firstIn(file), 'from source')
})
bundle('an empty cache is ignored', ({ file }) => {
  writeArchive(file, [{ ...giving(file, 'from source'), cache: Buffer.alloc(0) }])
  assert.is(firstIn(file), 'from source')
})
bundle('a file that is cut short says how to get a new one', ({ file }) => {
  writeWithOtherCache(file)
  truncateSync(file, 200)
  assert.throws(() => firstIn(file), /npm run build/)
})
bundle('a running program keeps its version when the bundle is built again', ({ file }) => {
  writeArchive(file, [giving(file, 'old')])
  const running = createLoader(openArchive(file), file)
  writeArchive(file, [giving(file, 'newer')])
  assert.is(running.load(0), 'old')
  assert.is(firstIn(file), 'newer')
})

/** Bundles the files and loads `main.ts`. `loaded` has the names of the parts that have been read. */
const program = async (folder: string, files: Record<string, string>) => {
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
  const { parts } = await split(folder, ['main.ts'])
  const loaded: string[] = []
  const partAt = (id: number) => {
    loaded.push(parts[id]!.name)
    return parts[id]!
  }
  // No package can be found from there.
  const { run } = createLoader(partAt, '/jarvis.js').load(0) as { run(): unknown }
  return { run, loaded }
}

const COUNTER = 'export let count = 0; export const add = () => { count += 1 }'

bundle('a module runs at its first use, and once', async ({ folder }) => {
  const { run, loaded } = await program(folder, {
    'main.ts': "import { add, count } from './counter.ts'; export const run = () => (add(), count)",
    'counter.ts': COUNTER,
  })
  assert.equal(loaded, ['main.ts'])
  assert.equal([run(), run()], [1, 2])
  assert.equal(loaded, ['main.ts', 'counter.ts'])
})
bundle('every form of import gives the same module', async ({ folder }) => {
  const { run } = await program(folder, {
    'main.ts': `import './effect.ts'
      import * as all from './counter.ts'
      import { more } from './again.ts'
      export const run = async () => (more(), [{ ...all }.count, (await import('./counter.ts')).count])`,
    'effect.ts': "import { add } from './counter.ts'; add()",
    'again.ts': "export { add as more } from './counter.ts'",
    'counter.ts': COUNTER,
  })
  assert.equal(await run(), [2, 2])
})
bundle('packages are inside, and zod keeps its messages', async ({ folder }) => {
  const { run } = await program(folder, {
    'main.ts': `import * as z from 'zod'
      import yaml from 'yaml'
      import { parse } from 'yaml'
      export const run = () => z.string().safeParse(parse(yaml.stringify(1))).error.message`,
  })
  assert.match(String(run()), 'expected string, received number')
})
bundle('an import that the build cannot link stops it', async ({ folder }) => {
  const files = {
    'main.ts': "import yaml, { parse } from 'yaml'; export const run = [yaml, parse]",
  }
  assert.match(await program(folder, files).then(String, String), /main\.ts.*yaml/)
})

bundle('a command depends on what it imports, not on the other commands', () => {
  const imports = new Map(
    Object.entries({
      'cli/main.ts': ['cli/commands.ts'],
      'cli/commands.ts': ['cli/commands/status.ts', 'cli/commands/serve.ts'],
      'cli/commands/status.ts': [],
      'cli/commands/serve.ts': ['jarvis.ts'],
      'jarvis.ts': ['lib/deep.ts'],
      'lib/deep.ts': [],
    }),
  )
  const lists = [...sourceLists(imports, [])]
  const needing = (path: string) => lists.flatMap(([name, all]) => (all.includes(path) ? name : []))
  assert.equal(needing('lib/deep.ts'), ['all', 'serve'])
  assert.equal(needing('cli/commands.ts'), ['help', 'all', 'status', 'serve'])
})

bundle.run()
