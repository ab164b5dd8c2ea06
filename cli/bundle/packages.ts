/** Bundles the packages: a chunk for each, and further ones for the code that they share. */
import { createRequire } from 'node:module'
import { basename, join } from 'node:path'
import { build, type Plugin } from 'esbuild'
import { forNode } from './link.ts'

export type Chunk = {
  /** What importers call it: the package, or `./chunk-….js`. */
  specifier: string
  /** For stack traces. */
  name: string
  /** An ES module. That of a package has the package's namespace as its default export. */
  code: string
}

/** Replaces modules by name with the given code. */
const replacing = (root: string, modules: Map<string, string>): Plugin => ({
  name: 'replace',
  setup(plugin) {
    plugin.onResolve({ filter: /^[^.]/ }, ({ path }) =>
      modules.has(path) ? { path, namespace: 'replaced' } : undefined,
    )
    plugin.onLoad({ filter: /./, namespace: 'replaced' }, ({ path }) => ({
      contents: modules.get(path)!,
      resolveDir: root,
    }))
  },
})

/** libsql takes 10 ms at every start to choose its native code. npm has installed only this machine's. */
const knownPlatform = (root: string): [string, string][] => {
  const require = createRequire(createRequire(join(root, 'jarvis')).resolve('libsql'))
  const { familySync, GLIBC, MUSL } = require('detect-libc')
  const target = require('@neon-rs/load').currentTarget()
  return [
    ['@neon-rs/load', `export const currentTarget = () => '${target}'`],
    [
      'detect-libc',
      `export const GLIBC = '${GLIBC}', MUSL = '${MUSL}', familySync = () => '${familySync()}'`,
    ],
  ]
}

/** `.mjs` gives a CommonJS package the default export that Node gives it. */
const entryOf = (specifier: string) => `${specifier}/entry.mjs`

const entryCode = (specifier: string, names: Set<string> | undefined) => {
  const exported = names ? `{${[...names].map((name) => `${name}: all.${name}`)}}` : 'all'
  return `import * as all from '${specifier}'; export default ${exported}`
}

/** `only`: the exports to keep, by package; others keep all. `inputs` are the files that went in. */
export const bundlePackages = async (
  root: string,
  specifiers: string[],
  only: Record<string, Set<string>>,
): Promise<{ chunks: Chunk[]; inputs: string[] }> => {
  const entries = specifiers.map((one) => [entryOf(one), entryCode(one, only[one])] as const)
  const { metafile, outputFiles } = await build({
    ...forNode,
    absWorkingDir: root,
    entryPoints: specifiers.map(entryOf),
    plugins: [replacing(root, new Map([...entries, ...knownPlatform(root)]))],
    // ssh2's native addons are optional and missing beside the bundle.
    external: ['cpu-features', '*.node'],
    outdir: 'dist',
    entryNames: 'chunk-[hash]',
    chunkNames: 'chunk-[hash]',
    bundle: true,
    splitting: true,
    format: 'esm',
    minifySyntax: true,
    metafile: true,
    write: false,
  })
  const chunks = outputFiles.map(({ path, text: code }) => {
    const file = basename(path)
    const { entryPoint, inputs } = metafile.outputs[`dist/${file}`]!
    const own = specifiers.find((one) => entryPoint === `replaced:${entryOf(one)}`)
    return { specifier: own ?? `./${file}`, name: own ?? Object.keys(inputs).at(-1) ?? file, code }
  })
  return { chunks, inputs: Object.keys(metafile.inputs) }
}
