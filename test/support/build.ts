/**
 * Builds all test files at once, so that Node runs plain JavaScript. Compiled in each process
 * anew, the same sources take 0.7 to 2 s of processor time a file.
 */
import { existsSync, readFileSync } from 'node:fs'
import { SourceMap } from 'node:module'
import { dirname, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build, type Plugin, transform } from 'esbuild'

/**
 * Bundles `files` (paths from `root`) into `folder`, which must lie below `root`, where Node finds the
 * packages. The output of `test/a.test.ts` is `test/a.test.js` in `folder`.
 */
export const buildTests = async (
  root: string,
  files: string[],
  folder: string,
  plugins: Plugin[] = [],
): Promise<void> => {
  await build({
    absWorkingDir: root,
    entryPoints: files,
    outdir: folder,
    outbase: '.',
    chunkNames: 'shared/[hash]',
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: 'node20',
    banner: {
      js: "import { createRequire as $createRequire } from 'node:module'; const require = $createRequire(import.meta.url);",
    },
    sourcemap: true,
    sourcesContent: false,
    logLevel: 'warning',
    plugins: [...plugins, sourceLocation, tellingHooks, otherPackages],
  })
}

/**
 * Replaces the positions in built files by those in their sources. Node's own source maps would slow
 * down every test, also those that pass.
 */
export const withSourcePositions = (text: string): string =>
  text.replace(/(?:file:\/\/)?(\/\S+\.js):(\d+):(\d+)/g, (position, file, line, column) => {
    if (!existsSync(`${file}.map`)) return position
    const map = new SourceMap(JSON.parse(readFileSync(`${file}.map`, 'utf8')))
    const entry = map.findEntry(line - 1, column - 1)
    if (!('originalSource' in entry)) return position
    return `${resolve(dirname(file), entry.originalSource)}:${entry.originalLine + 1}:${entry.originalColumn + 1}`
  })

const UVU = resolve(import.meta.dirname, 'uvu.ts')

const tellingHooks: Plugin = {
  name: 'telling-hooks',
  setup({ onResolve }) {
    onResolve({ filter: /^uvu$/ }, ({ importer }) => (importer === UVU ? undefined : { path: UVU }))
  },
}

/** Packages of dozens or hundreds of files, which most tests load. */
const BUNDLED =
  /^(hono|@hono|zod|yaml|markdown-it|unbash|parse5|openai|@anthropic-ai|@modelcontextprotocol)(\/|$)/

const otherPackages: Plugin = {
  name: 'other-packages',
  setup({ onResolve }) {
    onResolve({ filter: /^[^./]/ }, ({ path, importer, kind }) => {
      const isBundled =
        kind === 'entry-point' || importer.includes('node_modules') || BUNDLED.test(path)
      return isBundled ? undefined : { external: true }
    })
  },
}

/** Sources find fixtures, migrations and packages by `import.meta`: it has to name the source. */
const sourceLocation: Plugin = {
  name: 'source-location',
  setup({ onLoad }) {
    onLoad({ filter: /\.ts$/ }, async ({ path }) => {
      const source = readFileSync(path, 'utf8')
      if (!source.includes('import.meta')) return { contents: source, loader: 'ts' }
      const { code } = await transform(source, {
        loader: 'ts',
        target: 'node20',
        sourcefile: path,
        sourcemap: 'inline',
        define: {
          'import.meta.url': JSON.stringify(pathToFileURL(path).href),
          'import.meta.dirname': JSON.stringify(dirname(path)),
        },
      })
      return { contents: code, loader: 'js' }
    })
  },
}
