/** Finds the shell scripts in the source of lib/, so that nobody has to list them. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { type AnyNode, parse } from 'acorn'
import { build, type Plugin, transform } from 'esbuild'
import { guestScript } from '../../lib/cluster/machine.ts'

/** `place` names the file and the declaration. A text that is not `isWhole` may be a part of another script. */
export type Script = { place: string; text: string; isWhole: boolean }

const ROOT = join(import.meta.dirname, '../..')
/** The commands in this folder are examples for the policy, and never run. */
const EXAMPLES = 'safety/commands/'
const SIGNS_OF_SHELL =
  /[<>] ?\/dev\/null|>&[12]|; then\s|; do\s(?!not)|\besac\b|"\$[\w@(]|=\$\(|\s&&\s|\s\|\| [a-z{[]| \| (?:awk|cut|grep|head|sed|tail) /
const SIGNS_OF_PERL = /^\s*(?:my [$@%(]|use strict)/m
const SIGNS_OF_SQL = /^(?:with \w+ as \(\s*)?select /
const SENTENCE = /^[A-Z][a-z]+:? /

const getText = (node: AnyNode): string => {
  if (node.type === 'TemplateLiteral')
    return node.quasis.map(({ value }) => value.raw).join('VALUE')
  return node.type === 'Literal' && typeof node.value === 'string' ? node.value : ''
}

const getName = (node?: AnyNode | null): unknown => {
  if (node?.type === 'MemberExpression') return getName(node.property)
  if (node?.type === 'Literal') return node.value
  return node?.type === 'Identifier' ? node.name : undefined
}

const isUsedAsScript = (node: AnyNode, parent: AnyNode): boolean => {
  if (parent.type === 'Property') return getName(parent.key) === 'script' && parent.value === node
  if (parent.type === 'VariableDeclarator') return /^(?:script|WORK)$/.test(`${getName(parent.id)}`)
  if (parent.type === 'CallExpression')
    return (
      /^(?:guestScript|exec)$/.test(`${getName(parent.callee)}`) && parent.arguments[1] === node
    )
  if (parent.type !== 'ArrayExpression') return false
  const at = parent.elements.indexOf(node as never)
  return getName(parent.elements[at - 2]) === 'sh' && getName(parent.elements[at - 1]) === '-c'
}

/** Returns code for the text at the end of its module. What only a running function knows becomes `VALUE`. */
const writeExpression = (node: AnyNode, parent: AnyNode, code: string): string => {
  const fill = ({ start, end }: AnyNode): string =>
    `await fillIn(async () => (${code.slice(start, end)}))`
  if (node.type !== 'TemplateLiteral') return fill(node)
  const isRaw = parent.type === 'TaggedTemplateExpression'
  const raw = node.quasis.map(({ value }) => (isRaw ? value.raw : value.cooked))
  // An unknown part in front of a subshell must end with a line break.
  return `String.raw(${JSON.stringify({ raw })}, ${node.expressions.map(fill)}).replaceAll('VALUE(', 'VALUE\\n(')`
}

/** Returns statements that add the scripts of this module to `foundScripts`. */
const writeReports = (file: string, code: string): string[] => {
  const reports: string[] = []
  const visit = (node: AnyNode, parent: AnyNode, outer?: unknown): void => {
    const name = outer ?? ('id' in node ? getName(node.id) : undefined)
    const isWhole =
      (getText(node) !== '' || node.type === 'Identifier') && isUsedAsScript(node, parent)
    if (isWhole || SIGNS_OF_SHELL.test(getText(node))) {
      const text = writeExpression(node, parent, code)
      reports.push(
        `foundScripts.push({ place: '${file} ${name}', isWhole: ${isWhole}, text: ${text} });`,
      )
    }
    for (const child of Object.values(node).flat()) if (child?.type) visit(child, node, name)
  }
  const tree = parse(code, { ecmaVersion: 'latest', sourceType: 'module' })
  visit(tree, tree)
  return reports
}

const BANNER = `export const foundScripts = []
const fillIn = (read) => read().then((value) => /string|number/.test(typeof value) ? value : 'VALUE', () => 'VALUE')`

/** Most scripts are joined from constants that are not exported, so a copy of their modules has to run. */
const runModules = async (modules: Map<string, string>): Promise<Script[]> => {
  const folder = mkdtempSync(join(tmpdir(), 'jarvis-scripts-'))
  const outfile = join(folder, 'scripts.mjs')
  const plugin: Plugin = {
    name: 'scripts',
    setup: ({ onLoad }) =>
      onLoad({ filter: /\.ts$/ }, ({ path }) => ({ contents: modules.get(path) })),
  }
  const contents = [...modules.keys()].map((path) => `import ${JSON.stringify(path)}`).join('\n')
  try {
    for (const name of ['node_modules', 'package.json'])
      symlinkSync(join(ROOT, name), join(folder, name))
    await build({
      stdin: { contents, resolveDir: ROOT },
      bundle: true,
      format: 'esm',
      platform: 'node',
      packages: 'external',
      banner: { js: BANNER },
      plugins: [plugin],
      outfile,
    })
    return (await import(outfile)).foundScripts
  } finally {
    rmSync(folder, { recursive: true })
  }
}

export const findScripts = async (): Promise<Script[]> => {
  const modules = new Map<string, string>()
  for (const name of readdirSync(join(ROOT, 'lib'), { recursive: true, encoding: 'utf8' })) {
    if (!name.endsWith('.ts') || name.startsWith(EXAMPLES)) continue
    const path = join(ROOT, 'lib', name)
    const { code } = await transform(readFileSync(path, 'utf8'), { loader: 'ts' })
    const reports = writeReports(relative(ROOT, path), code)
    if (reports.length > 0) modules.set(path, [code, ...reports].join('\n'))
  }
  // The text of a guest's script is found where it is made, so its uses add nothing.
  const [, header = ''] = guestScript('', '').split('\n')
  const all = (await runModules(modules)).filter(
    ({ text }) => text !== 'VALUE' && text.split('\n')[1] !== header,
  )
  const isPart = ({ text }: Script): boolean =>
    all.some((other) => other.text !== text && other.text.includes(text))
  return all
    .filter(
      (one) =>
        one.isWhole ||
        !(
          isPart(one) || [SIGNS_OF_PERL, SIGNS_OF_SQL, SENTENCE].some((sign) => sign.test(one.text))
        ),
    )
    .filter((one, i, scripts) => scripts.findIndex(({ text }) => text === one.text) === i)
}
