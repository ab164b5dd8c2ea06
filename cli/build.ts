/**
 * `npm run build`: bundles the program and its packages, except libsql (native code). Whatever the
 * sources load with `import()` becomes a part of its own, and each part gets its compiled code.
 */
import { copyFileSync, cpSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { build, type OutputFile, transform } from 'esbuild'
import { asPart, createLoader, MAIN } from './bundle-loader.ts'
import { collectLicences } from './licences.ts'

const root = fileURLToPath(new URL('..', import.meta.url))
const { values } = parseArgs({ options: { outfile: { type: 'string' } } })
const outfile = resolve(values.outfile ?? `${root}dist/jarvis.js`)
const folder = dirname(outfile)
const inFolder = (name: string) => join(folder, name)
const forNode = { platform: 'node', target: 'node20', logLevel: 'warning' } as const

const removeOldBundle = () => {
  mkdirSync(folder, { recursive: true })
  // First the entry: after a failed build the launcher would start it without its parts.
  rmSync(outfile, { force: true })
  for (const name of readdirSync(folder)) if (name.startsWith('part-')) rmSync(inFolder(name))
}

const bundle = () =>
  build({
    ...forNode,
    absWorkingDir: root,
    entryPoints: [{ in: 'cli/main.ts', out: basename(MAIN, '.js') }],
    outdir: folder,
    chunkNames: 'part-[hash]',
    splitting: true,
    bundle: true,
    format: 'esm',
    // ssh2's native addons are optional and missing beside the bundle.
    external: ['libsql', 'cpu-features', '*.node'],
    define: { 'import.meta.url': '$url', 'import.meta.dirname': '__dirname' },
    // Identifiers are not minified, so that stack traces in the log stay readable.
    minifyWhitespace: true,
    minifySyntax: true,
    legalComments: 'eof',
    metafile: true,
    write: false,
  })

/** esbuild splits only ES modules, and Node 20 takes compiled code only for scripts. */
const writePart = async ({ path, text }: OutputFile) => {
  const { code } = await transform(text, {
    ...forNode,
    format: 'cjs',
    supported: { 'dynamic-import': false },
    minifyWhitespace: true,
    logLevel: 'error',
  })
  writeFileSync(path, asPart(code))
}

const copyDataFiles = () => {
  copyFileSync(join(root, 'lib/llm/prices.yaml'), inFolder('prices.yaml'))
  copyFileSync(join(root, 'lib/chat/persona.md'), inFolder('persona.md'))
  cpSync(join(root, 'lib/environments/files/shipped'), inFolder('shipped'), { recursive: true })
}

/** Loads every part but the one that would run a command. */
const compile = (parts: OutputFile[]) => {
  const loader = createLoader(folder)
  for (const name of parts.map(({ path }) => `./${basename(path)}`))
    if (name !== MAIN) loader.load(name)
  loader.writeCaches()
}

const writeEntry = () =>
  build({
    ...forNode,
    stdin: {
      contents: `import { fileURLToPath } from 'node:url'
import { createLoader, MAIN } from './cli/bundle-loader.ts'
createLoader(fileURLToPath(new URL('.', import.meta.url))).load(MAIN)`,
      resolveDir: root,
    },
    bundle: true,
    format: 'esm',
    outfile,
  })

const started = performance.now()
removeOldBundle()
const { metafile, outputFiles: parts } = await bundle()
await Promise.all(parts.map(writePart))
copyDataFiles()
writeFileSync(inFolder('LICENCES.txt'), collectLicences(root, Object.keys(metafile.inputs)))
compile(parts)
await writeEntry()
const kB = Math.round(parts.reduce((sum, { contents }) => sum + contents.length, 0) / 1000)
console.log(
  `${outfile}: ${kB} kB in ${parts.length} parts, in ${Math.round(performance.now() - started)} ms`,
)
