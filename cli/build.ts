/** `npm run build`: bundles the program and its packages, with their compiled code (docs/decisions/0033). */
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { build, stop } from 'esbuild'
import { minutes } from '../lib/base/clock.ts'
import { messageOf } from '../lib/base/errors.ts'
import { canCache, type Part, writeArchive } from './bundle/archive.ts'
import { collectLicences } from './bundle/licences.ts'
import { forNode } from './bundle/link.ts'
import { createLoader } from './bundle/loader.ts'
import { sourceLists } from './bundle/source-lists.ts'
import { split } from './bundle/split.ts'
import type * as WarmUp from './bundle/warm-up.ts'

const ENTRIES = ['cli/main.ts', 'cli/bundle/warm-up.ts']
const [MAIN, WARM_UP] = [0, 1]
const SHIPPED = 'lib/environments/files/shipped'
/** Files that modules expect beside themselves. */
const DATA = ['lib/llm/prices.yaml', 'lib/chat/persona.md', SHIPPED]

const root = fileURLToPath(new URL('..', import.meta.url))
const { values } = parseArgs({ options: { outfile: { type: 'string' } } })
const outfile = resolve(values.outfile ?? `${root}dist/jarvis.js`)
const folder = dirname(outfile)
const inFolder = (name: string) => join(folder, name)

/** Without its entry, a bundle whose build has failed is not started. */
const removeOldEntry = () => {
  mkdirSync(folder, { recursive: true })
  rmSync(outfile, { force: true })
}

const copyDataFiles = () => {
  for (const path of DATA) cpSync(join(root, path), inFolder(basename(path)), { recursive: true })
}

const writeSourceLists = (imports: Map<string, string[]>) => {
  const shipped = readdirSync(join(root, SHIPPED)).map((name) => `${SHIPPED}/${name}`)
  mkdirSync(inFolder('sources'), { recursive: true })
  for (const [command, paths] of sourceLists(imports, ['package-lock.json', ...DATA, ...shipped]))
    writeFileSync(inFolder(`sources/${command}`), paths.join('\n'))
}

/** Runs every part but the one that would run a command, and adds what V8 has compiled. */
const compiled = async (parts: Part[]): Promise<Part[]> => {
  const { load, cacheOf } = createLoader((id) => parts[id]!, outfile)
  await (load(WARM_UP) as typeof WarmUp).warmUp().catch((error) => {
    console.error(`The trial start failed, so less code is compiled ahead: ${messageOf(error)}`)
  })
  // Taken now: what the other parts compile in them would only slow down the start.
  const ofStart = parts.map((_, id) => cacheOf(id))
  return parts.map((part, id) => {
    if (id !== MAIN) load(id)
    return { ...part, cache: ofStart[id] ?? cacheOf(id) }
  })
}

const writeEntry = () => {
  if (!existsSync(inFolder('package.json')))
    writeFileSync(inFolder('package.json'), '{ "type": "commonjs" }\n')
  const entryPoints = [join(root, 'cli/bundle/entry.ts')]
  return build({
    ...forNode,
    entryPoints,
    bundle: true,
    format: 'cjs',
    minifyWhitespace: false,
    outfile,
  })
}

// A soft limit for esbuild, whose garbage would otherwise overfill a machine with 512 MB.
process.env.GOMEMLIMIT ??= '160MiB'

// A trial start that hangs must not hold up `npm ci`.
setTimeout(() => {
  throw new Error('The build has not ended after ten minutes.')
}, minutes(10)).unref()

const started = new Date()
removeOldEntry()
const { parts, imports, inputs } = await split(root, ENTRIES)
// Frees its memory for the next steps; it starts again for the entry.
await stop()
copyDataFiles()
writeSourceLists(imports)
writeFileSync(inFolder('LICENCES.txt'), collectLicences(root, inputs))
writeArchive(inFolder('jarvis.parts'), canCache ? await compiled(parts) : parts)
await writeEntry()
// A source that was saved during the build is newer than the bundle.
utimesSync(outfile, started, started)
const kB = Math.round(parts.reduce((sum, { source }) => sum + source.length, 0) / 1000)
console.log(
  `${outfile}: ${kB} kB in ${parts.length} parts, in ${Date.now() - started.getTime()} ms`,
)
