/** Turns an ES module, as esbuild prints it without white space, into the source of a part. */
import { transform } from 'esbuild'

/** Identifiers are not minified, so that stack traces in the log stay readable. */
export const forNode = {
  platform: 'node',
  target: 'node20',
  minifyWhitespace: true,
  legalComments: 'none',
  logLevel: 'warning',
} as const

const IMPORT_FOR_EFFECT = /(?<=^|[;}])import"([\w@./-]+)"/g
const IMPORT_OF_ALL = /(?<=^|[;}])import\*as (\w+) from"([\w@./-]+)"/g
const IMPORT_OF_DEFAULT = /(?<=^|[;}])import (\w+) from"([\w@./-]+)"/g
const IMPORT_OF_NAMES = /(?<=^|[;}])import(\{[\w$, ]*\})from"([\w@./-]+)"/g
const DYNAMIC_IMPORT = /\bimport\("([\w@./-]+)"\)/g
const EXPORTS = /export\{([^{}]+)\};\n$/

/** The number of the part that an import names; undefined for a module of Node. */
export type Resolve = (specifier: string) => number | undefined

/** Only an import of single names can wait for its first use. */
const withNumbers = (code: string, resolve: Resolve) => {
  const as = (original: string, specifier: string, write: (id: number) => string) => {
    const id = resolve(specifier)
    return id === undefined ? original : write(id)
  }
  return code
    .replace(IMPORT_OF_NAMES, (all, names, from) =>
      as(all, from, (id) => `import${names}from"${id}"`),
    )
    .replace(IMPORT_FOR_EFFECT, (all, from) => as(all, from, (id) => `$load(${id})`))
    .replace(IMPORT_OF_ALL, (all, name, from) =>
      as(all, from, (id) => `const ${name}=$load(${id})`),
    )
    .replace(IMPORT_OF_DEFAULT, (all, name, from) =>
      as(all, from, (id) => `const ${name}=$load(${id}).default`),
    )
    .replace(DYNAMIC_IMPORT, (all, from) =>
      as(all, from, (id) => `Promise.resolve(${id}).then($load)`),
    )
}

/** `a as b` → `get b(){return a}` */
const getterOf = (exported: string) => {
  const [local, name = local] = exported.split(' as ')
  return `get ${name}(){return ${local}}`
}

/** esbuild's own way to export would add its helpers to every part. */
const withGetters = (code: string) =>
  code.replace(EXPORTS, (_, names: string) => `module.exports={${names.split(',').map(getterOf)}}`)

/**
 * As CommonJS, each use of an import reads a property, which lets the loader wait for the first use.
 * `result` is what the part gives its importers.
 */
export const link = async (esm: string, resolve: Resolve, result = 'module.exports') => {
  const { code } = await transform(withGetters(withNumbers(esm, resolve)), {
    ...forNode,
    format: 'cjs',
    supported: { 'dynamic-import': false },
    define: { 'import.meta.url': '$url', 'import.meta.dirname': '__dirname' },
    lineLimit: 200,
    logLevel: 'error',
  })
  const body = `"use strict";const module={exports:{}};${code}return ${result}`
  return `(function(require,$load,__dirname,$url){${body}})`
}
