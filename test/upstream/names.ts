/** Looks up what the lab cannot tell: names and sentences that stand only in Jarvis' code. */
import { tokenizer } from 'acorn'
import { transformSync } from 'esbuild'
import { leafOf, type Use } from './api-uses.ts'
import { hasKey } from './perl.ts'
import type { Result } from './results.ts'
import { escapeText, findAll, readJarvis } from './texts.ts'

/** Writes out the alternatives of a pattern, from its innermost group. */
const expand = (source: string): string[] => {
  const [group, inner] = /\((?:\?:)?([^()]*)\)/.exec(source) ?? []
  if (!group) return source.split('|')
  return [...new Set(inner!.split('|').flatMap((one) => expand(source.replace(group, () => one))))]
}

/** Returns the fixed words of each alternative, with … for what varies. A single word proves nothing. */
export const findSentences = (pattern: string): string[] => {
  const fixed = pattern
    .replace(/\\b|(?<!\[)\^|\$|\(\?<?[=!](?:[^()]|\([^()]*\))*\)/g, '')
    .replaceAll('.*', ' - ')
    .replace(
      /(?:\[(?:\\.|[^\]])*\]|\\[a-zA-Z()]|(?<!\\)\.)(?:[*+?]|\{[\d,]+\})?|[^)][*+?]/g,
      (part) => (part === '(?' ? part : '…'),
    )
    .replace(/\)[?*+]/g, '|)')
    .replaceAll('\\', '')
  // Proxmox joins the messages of several places with a dash or a colon, and puts CT or VM in front.
  return expand(fixed)
    .flatMap((one) => one.replace(/^(?:CT|VM) /, '').split(/ - |: /))
    .map((one) => one.replace(/(\/dev\/)?…+/g, '…').replace(/^[^a-z]+|[… :]+$/gi, ''))
    .filter((one) => /[a-z]{2}.* .*[a-z]{2}/i.test(one))
}

const findPatterns = (code: string): string[] =>
  [...tokenizer(transformSync(code, { loader: 'ts' }).code, { ecmaVersion: 'latest' })].flatMap(
    ({ value }: { value?: { pattern?: string } }) => value?.pattern ?? [],
  )

const DECODED =
  /\b(?:filled|flag|maybeFlag|number|rows?|text|tags|commas|listOf|objectOf)\((?:\w+|row\(\w+\))(?:\.(\w+)|\['([\w-]+)'\])\)/g
const PATH =
  /(?:\bpath`|\b(?:read|get)(?:<[^(]*>)?\('|'(?:GET|POST|PUT|DELETE)',\s+['`])(\/(?:nodes|cluster|access|pools|storage)(?:\$\{.*?\}|[\w/-])*)/g

export const compareNames = (uses: Use[], perl: string): Result[] => {
  const code = readJarvis(
    'lib',
    /^(?!.*lib\/(cluster\/pbs\/|startup\/setup\/backup-server)).*\.ts$/,
  )
  const known = new Set(uses.flatMap(({ keys = [] }) => keys.map(leafOf)))
  const decoders = code.filter((text) => /\/decode(-strictly)?\.ts'/.test(text)).join('\n')
  const settings = [
    ...findAll(
      code.filter((text) => /proxmox/.test(text)).join('\n'),
      /(?:config\.all|\)\.all|\(all)\.(?!length)([a-z]+)\b(?!\()/g,
    ),
    ...findAll(readJarvis('lib/jobs/steps').join('\n'), /\bsettings\.([a-z]+)\b(?!')/g),
  ]
  const check = (
    kind: string,
    names: string[],
    isFound: (name: string) => boolean,
    otherwise = 'gone',
  ) =>
    [...new Set(names.length > 0 ? names : [''])].map((name) => ({
      ...{ kind, where: kind, name: name || "(none in Jarvis' code)" },
      verdict: name ? (isFound(name) ? 'found' : otherwise) : 'not understood',
    })) as Result[]
  const isInLab = (path: string) =>
    uses.some(({ call }) => new RegExp(` ${path.replace(/\$\{.*?\}/g, '[^/]+')}(/|$)`).test(call))
  const workers = findAll(
    perl,
    /fork_worker\(\s*[^,]*|\$\w*(?:worker|task|type|name)\w* =[^;]*/g,
  ).join('\n')
  return [
    ...check(
      'paths that the lab must have',
      findAll(code.join('\n'), PATH),
      isInLab,
      'not understood',
    ),
    ...check(
      'keys by name only',
      [...findAll(decoders, DECODED), ...settings].filter((key) => !known.has(key)),
      (key) => hasKey(perl, key),
    ),
    ...check(
      'task types',
      findAll(readJarvis('lib/base', /task-types\.ts$/).join(), /^ {2}(\w+): '/gm),
      (type) => hasKey(workers, type),
    ),
    ...check(
      'log sentences',
      readJarvis('lib/base/failures').flatMap(findPatterns).flatMap(findSentences),
      (one) => new RegExp(one.split('…').map(escapeText).join('.*'), 'i').test(perl),
    ),
  ]
}
