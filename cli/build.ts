/** `npm run build`: bundles the program and its packages into dist/ (docs/development/decisions/0033). */
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { totalmem } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { build } from 'esbuild'
import { COMMIT_FILE, readCommit } from '../lib/base/config/build.ts'
import { COMMON_PASSWORDS } from '../lib/safety/accounts/password.ts'
import { BROWSER_FOLDER, filesOfPackages } from '../routes/http/static-files.ts'
import { collectLicences, packagesOf, writeLockFile } from './bundled.ts'

const SHIPPED = 'lib/workspaces/environments/files/shipped'
/** Files that modules expect beside themselves. */
const DATA = [
  'lib/assistant/llm/prices.yaml',
  'lib/assistant/chat/persona.md',
  SHIPPED,
  `node_modules/${COMMON_PASSWORDS}`,
]
/** What CommonJS packages expect of their module. */
const COMMONJS = [
  'import{createRequire as __requireOf}from"node:module";import{fileURLToPath as __pathOf}from"node:url";',
  'var require=__requireOf(import.meta.url),__dirname=__pathOf(new URL(".",import.meta.url));',
].join('')

const root = fileURLToPath(new URL('..', import.meta.url))
const { values } = parseArgs({ options: { outfile: { type: 'string' } } })
const outfile = resolve(values.outfile ?? `${root}dist/jarvis.js`)
const folder = dirname(outfile)
const inFolder = (name: string): string => join(folder, name)

/** A running server still loads the chunks of the last build, so those stay, except in a package. */
const removeOldChunks = (): void => {
  const isPacking = process.env.npm_command === 'pack' || !existsSync(inFolder('chunks.txt'))
  const kept = new Set(isPacking ? [] : readFileSync(inFolder('chunks.txt'), 'utf8').split('\n'))
  for (const name of readdirSync(folder))
    if (/^(chunk-.*\.js|jarvis\.parts|sources)$/.test(name) && !kept.has(name))
      rmSync(inFolder(name), { recursive: true })
}

/**
 * V8 keeps each loaded file in memory, at twice the size if one character is outside Latin-1. esbuild escapes
 * such characters in strings, but not in patterns and tagged templates.
 */
const escapeWide = (code: string): string =>
  code.replace(/[\u0100-\uffff]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`)

// A soft limit for esbuild, whose garbage would otherwise overfill a machine with 512 MB.
// It makes the build several times as costly, so larger machines go without it.
const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Infinity)
if (memoryBytes <= 2 * 2 ** 30) process.env.GOMEMLIMIT ??= '160MiB'

const started = new Date()
mkdirSync(folder, { recursive: true })
// Without its entry, a bundle whose build has failed is not started.
rmSync(outfile, { force: true })
removeOldChunks()
const { metafile, outputFiles } = await build({
  absWorkingDir: root,
  entryPoints: { [basename(outfile, '.js')]: 'cli/main.ts' },
  outdir: folder,
  chunkNames: 'chunk-[hash]',
  bundle: true,
  splitting: true,
  format: 'esm',
  platform: 'node',
  target: 'node20',
  // libsql is native. So are the optional addons of ssh2, which works without them.
  external: ['libsql', 'cpu-features', '*.node'],
  banner: { js: COMMONJS },
  // Names stay, so that stack traces in the log are readable.
  minifyWhitespace: true,
  minifySyntax: true,
  legalComments: 'none',
  logLevel: 'warning',
  metafile: true,
  write: false,
})

const inputs = Object.keys(metafile.inputs)
const forBrowsers = filesOfPackages(root)
const chunks = outputFiles.filter(({ path }) => path !== outfile)
for (const { path, text } of chunks) writeFileSync(path, escapeWide(text))
writeFileSync(inFolder('chunks.txt'), chunks.map(({ path }) => basename(path)).join('\n'))
for (const path of DATA) cpSync(join(root, path), inFolder(basename(path)), { recursive: true })
for (const file of forBrowsers)
  cpSync(join(root, 'node_modules', file), join(folder, BROWSER_FOLDER, file))
const packages = packagesOf([
  ...inputs,
  ...DATA,
  ...forBrowsers.map((file) => `node_modules/${file}`),
])
writeFileSync(inFolder('LICENCES.txt'), collectLicences(root, packages))
writeLockFile(root, packages, inFolder('bundled'))
writeFileSync(inFolder(COMMIT_FILE), readCommit(root))
const sources = [
  ...['package-lock.json', ...DATA],
  ...readdirSync(join(root, SHIPPED)).map((name) => `${SHIPPED}/${name}`),
  ...inputs.filter((path) => !path.includes('node_modules')),
]
writeFileSync(inFolder('sources.txt'), sources.join('\n'))
writeFileSync(inFolder('package.json'), '{ "type": "module" }\n')
writeFileSync(outfile, outputFiles.find(({ path }) => path === outfile)!.contents)
// A source that was saved during the build is newer than the bundle.
utimesSync(outfile, started, started)
const kB = Math.round(outputFiles.reduce((sum, { contents }) => sum + contents.length, 0) / 1000)
// Not on standard output, where `npm pack` prints the name of the package for scripts.
console.error(`${outfile}: ${kB} kB in ${outputFiles.length} files`)
