/** Finds the values that follow the name of a secret within one line, in any syntax. Pure. */
import { classifyName } from './names.ts'
import { isHarmless, looksChosen, type TextRange } from './shapes.ts'

/** A comment may be a setting that is switched off. In the output of a program, most lines are sentences. */
export type LineKind = 'setting' | 'comment' | 'output'

const NAME = /(?<![\w.-])[\w.-]+/g
/** The first that fits stands between a name and its value. */
const SEPARATORS: readonly RegExp[] = [
  // <add key="NAME" value="…"/> and {"name": "NAME", "value": "…"}
  /^["']?,?\s*(?:type="\w+" )?["']?value["']?\s*[=:]\s*/i,
  // <NAME>…, <NAME type="x">…, <entry key="NAME">… and <key>NAME</key><string>…
  /^(?:["']?(?: [\w:-]+="[^"]*")*|<\/\w+>\s*<(?:value|string))>(?:<!\[CDATA\[)?/,
  // NAME = …, "NAME": …, ['NAME'] => … and ${NAME:-…}
  /^\\?["']?\]?(?:\[\w*\])?\s*(?:=>|:=|[=!]=(?= )|:-|=|:(?!\/\/|\?))\s*/,
  // define('NAME', '…') and NAME("…")
  /^(?:["']\s*,\s*|\()(?=["'])/,
  /^["']?\s+(?:(?:is|was|now):? )?/,
]
const QUOTED =
  /^(?:[br]|!!?\w+ |&\w+ )?("""|'''|\\"|["'`])((?:\\.|''|'(?!')|[^\\'])*?)\1(?=$|[\s,;)\]}/>])/d
/** Within a line, a value ends before the next setting. */
const END_OF_WORD = /\s|[&;,][\w .-]{1,40}=|["',;)}\]]{1,4}(?:\s|$)|["']?,["']|["']\/?>|<\//
/** The syntax after a value stays visible, because the mistake may be there. */
const END_OF_LINE = /\s#\s|\s(?:\d{1,3}\.){3}\d|(?<=\}) #|["']?(?: ?\);|[,;]| \\| \{| -->)?$/

/** Returns the value that begins at `from`. With a stray or missing quote, it reaches to the end of the line. */
export const readValue = (line: string, from: number, end: RegExp = END_OF_LINE): TextRange => {
  const rest = line.slice(from)
  const quoted = QUOTED.exec(rest)?.indices?.[2]
  if (quoted) return [from + quoted[0], from + quoted[1]]
  // Of a variable, only the default is a value.
  const variable = /^\$\{\w+(?::?-([^{}]*))?\}(?=["'\s&,]|$)/d.exec(rest)?.indices
  const [first, last] = variable?.[1] ?? [0, 0]
  if (variable) return [from + first, from + last]
  const hasQuote = /^["'`]/.test(rest)
  const length = rest.search(hasQuote ? END_OF_LINE : end)
  const value = rest.slice(0, length < 0 ? undefined : length).trimEnd()
  return [from + Number(hasQuote), from + Math.max(value.length, Number(hasQuote))]
}

/** The arguments of such a call are a name and its default. */
const LOOKUP =
  /^(?:os\.)?(?:environ(?:\.get)?|getenv|env)[([]["'][A-Z_]*(?:PASSWORD|PASS|SECRET|KEY|TOKEN)["']/

type NamedPosition = { before: string; name: string; separator: string; rest: string }

const isFirst = ({ before, separator }: NamedPosition): boolean =>
  /^(?:export |set |ENV )?["'$]?$/.test(before) ||
  (/^(?:[a-z]+ ){1,3}$/i.test(before) && separator.includes(' = '))

/** Only a colon or blanks follow the name here. */
const isSentence = (place: NamedPosition, kind: LineKind): boolean => {
  const { before, separator, rest } = place
  const [word = '', next] = rest.split(/\s+/)
  const hasColon = separator.includes(':')
  if (/^["']/.test(rest) || looksChosen(word)) return kind === 'output' && !!next && !hasColon
  if (kind === 'output') return !isFirst(place) || !!next || /^[A-Z]?[a-z]+ed\.?$/.test(word)
  if (kind === 'setting') return !hasColon && /^[\w."-]+ ?[:=]|^[^"]*"[^"]+$|\s#/.test(before)
  if (/\w-\w+-\w/.test(word)) return false
  if (hasColon) return !isFirst(place) && !!next && /^[a-z]/i.test(next)
  return !!next || word.endsWith('.') || !(isFirst(place) || separator.trim())
}

/** A word such as "password" also occurs in sentences, paths and lists. */
const isSetting = (place: NamedPosition, kind: LineKind): boolean => {
  const { before, name, separator, rest } = place
  if (before.endsWith('/') && (!separator.includes('=') || before.endsWith('</'))) return false
  if (/^\{(?:$|[\s"'{$]|\w+:)|^\[\s*\{/.test(rest) && !/^(?:tokens|passwords)$/.test(name))
    return false
  if (LOOKUP.test(rest)) return false
  // Errors call the name of a setting a key or a token, and systemd writes `code=exited`.
  if (kind === 'output' && /^(?:key|code|hash|sig|auth)$/i.test(name) && !isFirst(place))
    return false
  if (/=|value/i.test(separator)) return true
  if (separator.includes('>')) return before.includes('<') && !rest.includes('</key>')
  if (separator.includes(',')) return /\(\s*["']$/.test(before) || name.startsWith('-')
  if (name.startsWith('-')) return !rest.startsWith('-') && !/-(?:no|ask)-/.test(name)
  if (before.endsWith('<') || /^(?:[\w-]+=[^=]|(?:[a-z]+ )+=|-[a-z]+ )/.test(rest)) return false
  return !isSentence(place, kind)
}

const chooseEnd = (place: NamedPosition): RegExp => {
  const { before, name, separator, rest } = place
  if (/(?<!=)>/.test(separator)) return /\]\]>|<\//
  if (before.endsWith('${')) return /\}/
  if (/^\[\s*["'\d]/.test(rest)) return /(?<=\])/
  if (isFirst(place) && !name.startsWith('-')) return END_OF_LINE
  if (/["']$/.test(before) && !/["']/.test(separator)) return /["'](?:[\s,;\]]|$)/
  if (before.endsWith(';')) return /[;"<]/
  if (/[{,] ?["']?$/.test(before) && separator.includes(':')) return /,[\s"]| ?\}/
  return /^(?:Bearer|Basic|Token|!secret) |^\$?\{\{/.test(rest) ? END_OF_LINE : END_OF_WORD
}

/** `anna:PASSWORD`, but neither `1000:1000` nor `www-data:www-data`. */
export const findAfterUser = (line: string, [start, end]: TextRange): TextRange[] => {
  const [user] =
    /^\[?["']?([\w.@-]+)[:;%|](?![\w ]+=|\/\/|\d{1,5}$|\1$|\s)/.exec(line.slice(start, end)) ?? []
  return user ? [[start + user.length, end]] : []
}

/** In <add key="Port" value="80"/>, the key is the name of a setting. */
const namesSetting = ({ before, rest }: NamedPosition): boolean =>
  /^["'][\w.:-]*["'](?:>|,? *"?value)/i.test(rest) || / value="[^"]*" $/.test(before)

/** Only so many characters around a name are looked at, which keeps the time linear. */
const AROUND = 120

/** `line` has no indent, and no sign of a comment or a list. */
export const findNamed = (line: string, kind: LineKind): TextRange[] => {
  const spans: TextRange[] = []
  let done = 0
  for (const { 0: name, index } of line.matchAll(NAME)) {
    const meaning = index < done ? 'plain' : classifyName(name)
    if (meaning !== 'secret' && meaning !== 'account') continue
    const after = line.slice(index + name.length, index + name.length + AROUND)
    const separator = SEPARATORS.find((one) => one.test(after))?.exec(after)?.[0]
    if (!separator) continue
    const from = index + name.length + separator.length
    const before = line.slice(Math.max(0, index - AROUND), index)
    const place = { before, name, separator, rest: line.slice(from, from + AROUND) }
    if (/^key$/i.test(name) && namesSetting(place)) continue
    if (!isSetting(place, kind)) continue
    if (meaning === 'account' && !/^\[?["']?[\w.@-]+[:;%|]/.test(place.rest)) continue
    const span = readValue(line, from, chooseEnd(place))
    const value = line.slice(...span)
    done = span[1]
    if (meaning === 'account') spans.push(...findAfterUser(line, span))
    else if (!isHarmless(value) && !isAmount(name, value)) spans.push(span)
  }
  return spans
}

/** Corosync's `token: 3000` is a time, while a number after `password` or `pin` is a secret. */
const isAmount = (name: string, value: string): boolean =>
  /^\d{1,6}$/.test(value) && /token|keys/i.test(name)
