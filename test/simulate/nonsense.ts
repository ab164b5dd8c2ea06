/** Builds Jarvis with nonsense in place of its sentences, to show that no decision depends on one. */
import { readFileSync } from 'node:fs'
import { parse } from 'acorn'
import { type Plugin, transform } from 'esbuild'

/** Migrations read the sentences of earlier releases, which keep their words. */
const WORDED = /\/(?:lib\/(?!base\/db\/migration-steps\/)|views\/).*\.ts$/
const SENTENCE = /^[^\n]* [^\n]*[^ ./][.?]$/
/** Properties whose values are phrases for people. */
const PHRASES = new Set(['says', 'title', 'nextStep', 'next', 'noun', 'action', 'button', 'when'])

const shifted = (letter: string): string => {
  const base = letter < 'a' ? 65 : 97
  return String.fromCharCode(((letter.charCodeAt(0) - base + 13) % 26) + base)
}
/** Keeps the length, escapes, and places such as `{label}`. */
const scrambled = (source: string): string =>
  source.replace(/\\(?:u\w{4}|x\w\w|.)|\{\w+\}|[a-z]/gi, (one) =>
    one.length > 1 ? one : shifted(one),
  )

const findWords = (node, found, isPhrase = false) => {
  if (!node || typeof node !== 'object' || node.type === 'TaggedTemplateExpression') return found
  const parts = node.type === 'Literal' && typeof node.value === 'string' ? [node] : node.quasis
  const text = parts?.map(({ value }) => value.cooked ?? value).join('X')
  if (parts && (SENTENCE.test(text) || (isPhrase && text.includes(' ')))) found.push(...parts)
  const hasPhrases = node.type === 'Property' ? PHRASES.has(node.key.name) : isPhrase
  for (const [name, child] of Object.entries(node))
    findWords(child, found, hasPhrases && name !== 'test')
  return found
}

export const nonsense: Plugin = {
  name: 'nonsense',
  setup({ onLoad, onEnd }) {
    let replaced = 0
    onLoad({ filter: /\.ts$/ }, async ({ path }) => {
      const source = readFileSync(path, 'utf8')
      if (!WORDED.test(path) || source.includes('import.meta')) return undefined
      let { code } = await transform(source, { loader: 'ts' })
      const words = findWords(parse(code, { ecmaVersion: 'latest', sourceType: 'module' }), [])
      for (const { start, end } of words)
        code = code.slice(0, start) + scrambled(code.slice(start, end)) + code.slice(end)
      replaced += words.length
      return { contents: code, loader: 'js' }
    })
    onEnd(() => console.log(`${replaced} texts are replaced by nonsense.`))
  },
}

/** From a trace: the writes to the cluster, the ends of jobs and the alerts, with their times and without words. */
export const stepsIn = (trace: string[]): string[] =>
  trace.flatMap((line) => {
    const found = /^(\S+ \S+) +(?:(→ \S+ \S+)|(alert \(.*?\))|(job \d+) ".*?" (\w+):)/.exec(line)
    // The snapshot of an update has a random name.
    return found
      ? found
          .slice(1)
          .filter(Boolean)
          .join(' ')
          .replace(/-[\da-f]{16}/, '')
      : []
  })
