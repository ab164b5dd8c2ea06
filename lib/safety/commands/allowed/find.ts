/** `find` without `-exec`, `-delete`, `-fprint`, `-ok` and `-files0-from`. */
import { holdsPersonal } from '../listable-files.ts'
import { readOnly } from '../read-only-rule.ts'
import type { CommandRule, ParsedArguments } from '../rule.ts'

/** For the whole search, wherever they stand. */
const OPTIONS =
  '-maxdepth:number -mindepth:number -xdev -mount -depth -daystart -noleaf -regextype:word'
const TESTS =
  '-name:text -iname:text -path:text -ipath:text -size:size -mtime:signed -mmin:signed -atime:signed -amin:signed -ctime:signed -cmin:signed -newer:name -newermt:time -user:word -group:word -uid:number -gid:number -perm:findperm -links:signed -inum:number -empty -nouser -nogroup -regex:text -iregex:text'
const REST =
  '-type:columns -print -print0 -ls -printf:findformat -prune -quit -not -a -o -and -or -readable -writable -executable -true -false -fstype:word -P -H'

const namesIn = (flags: string) => new Set(flags.split(' ').map((flag) => flag.split(':')[0]!))
const options = namesIn(OPTIONS)
const tests = namesIn(TESTS)
const valued = new Set(
  `${OPTIONS} ${TESTS} ${REST}`.split(' ').flatMap((flag) => /^(.+):/.exec(flag)?.[1] ?? []),
)

const SECRETIVE =
  /passw|shadow|secret|token|credential|id_rsa|id_ed|\.key|\.pem|\.env|wallet|kdbx|authorized|environ/i

const isAllowed = ({ flags, operands }: ParsedArguments): boolean =>
  !flags.some((f) => f.value !== undefined && SECRETIVE.test(f.value)) &&
  (!operands.some(holdsPersonal) ||
    flags.some((f) => tests.has(f.name) || (f.name === '-maxdepth' && Number(f.value) <= 1)))

/** A part of the expression, with its value. */
type Item = readonly string[]

const LEAVE_OUT: readonly Item[] = [['!'], ['-path', '/root/*'], ['!'], ['-path', '/home/*']]

/** In a search from `/`, personal folders are left out, and so they cannot be asked for. */
const withoutPersonal = ({ words, operands }: ParsedArguments): readonly string[] | undefined => {
  if (!operands.some(holdsPersonal)) return words
  const start = words.findIndex((word) => /^(?:-[^PH]|[(!])/.test(word))
  const items = itemsOf(words.slice(start))
  const global = items.filter(([name]) => options.has(name!))
  const expression = unwrap(items.filter(([name]) => !options.has(name!)))
  if (!isBalanced(expression)) return undefined
  if (expression.some(([, value]) => /^\/(?:root|home)\b/.test(value ?? ''))) return undefined
  const rest = expression.length > 0 ? [['('], ...expression, [')']] : []
  return [...words.slice(0, start), ...[...global, ...LEAVE_OUT, ...rest].flat()]
}

/** Otherwise `) -o (` would end the group that the expression is put into. */
const isBalanced = (items: readonly Item[]): boolean => {
  let depth = 0
  for (const [name, value] of items) {
    if (value === undefined) depth += name === '(' ? 1 : name === ')' ? -1 : 0
    if (depth < 0) return false
  }
  return depth === 0
}

const itemsOf = (words: readonly string[]): Item[] => {
  const items: Item[] = []
  for (let i = 0; i < words.length; i++)
    items.push(valued.has(words[i]!) ? [words[i]!, words[++i]!] : [words[i]!])
  return items
}

/** Removes what `withoutPersonal` adds, so that its result stays the same when it is read again. */
const unwrap = (items: readonly Item[]): readonly Item[] => {
  const rest = items.slice(LEAVE_OUT.length)
  let depth = 0
  const isOneGroup = rest.every((item, i) => {
    if (item.length === 1) depth += item[0] === '(' ? 1 : item[0] === ')' ? -1 : 0
    return depth > 0 || i === rest.length - 1
  })
  return items.slice(0, LEAVE_OUT.length).join('\n') === LEAVE_OUT.join('\n') && isOneGroup
    ? rest.slice(1, -1)
    : items
}

export const find: readonly CommandRule[] = [
  readOnly(
    'find',
    `${OPTIONS} ${TESTS} ${REST}`,
    'findword+',
    [
      'find /var/log -name "*.gz" -mtime +30',
      'find /var/lib/vz/dump -type f -size +1G',
      'find / -xdev -type f -size +500M -printf "%s %p\\n"',
      'find /var/log -maxdepth 1 -type f -ls',
      'find /etc/pve -name "*.conf" -o -name "*.cfg"',
      'find / -maxdepth 1',
    ],
    [
      'find / -delete',
      'find /var/log -exec rm {} ;',
      'find / -fprint /tmp/x',
      'find / -name id_rsa',
      'find . -name x',
      'find /root -type f',
      'find /var -ok rm {} ;',
      'find /var -fls /tmp/x',
      'find / -files0-from /etc/shadow',
      'find /',
      'find / -type f',
      "find / -path '/root/*'",
      "find / -name x ')' -o '(' -type f",
      "find / '(' -name x",
      'find -L /proc/1/root -name x',
    ],
    {
      access: ['dac_read_search'],
      style: 'words',
      check: isAllowed,
      rewrite: withoutPersonal,
    },
  ),
]
