/** Decides about commands that no rule allows: some need an approval, others never run. */
import { OPAQUE, RISKS } from './allowed/changes.ts'
import type { CommandDecision } from './command-policy.ts'
import { destroyedGuest } from './destroys-guest.ts'
import { isListable } from './listable-files.ts'
import { resolvePath } from './path-patterns.ts'
import { isReadable } from './readable-files.ts'
import { refused, USE_TERMINAL } from './refusal.ts'
import type { ShellTarget } from './rule.ts'
import type { Arg } from './syntax.ts'

/** Ignores the version: `python3.11` is python. */
const opaqueName = (name: string): string | undefined =>
  [name, name.replace(/[\d.-]+$/, '')]
    .map((n) => n.toLowerCase())
    .find((n) => Object.hasOwn(OPAQUE, n))

export const decideUnlisted = (name: string, args: readonly Arg[]): CommandDecision => {
  const opaque = OPAQUE[opaqueName(name) ?? '']
  if (opaque) return refused('RED', 'opaque', opaque, USE_TERMINAL)
  if (args.some((a) => a.glob))
    return refused('RED', 'pattern', 'it has a pattern', 'Use the name of the file.')
  const words = args.map((a) => a.value)
  if (words.some(isSecret))
    return refused('RED', 'secret', 'it accesses files with keys or passwords', USE_TERMINAL)
  const destroys = destroyedGuest(name, words)
  const risk = riskOf(name, words)
  return {
    tier: 'RED',
    runnable: true,
    rule: risk ? 'risk' : 'unknown',
    reason: risk ?? 'it is not on the list of read-only commands',
    next: 'Use a read-only command, or request approval for this one.',
    targets: destroys ? [{ kind: 'guest', id: destroys.vmid }] : guestIn(name, words),
    ...(destroys && { destroys }),
  }
}

/** Programs that would be read-only if the file were known to contain no secrets. */
const READERS =
  /^(?:cat|head|tail|tac|nl|[efz]?grep|sort|uniq|cut|sed|jq|diff|cmp|wc|zcat|strings|base64|xxd|hexdump|md5sum|sha256sum)$/

const IN_PLACE = /^(?:-[a-zA-Z]*i|--in-place)/
const ENGINE_READS = /^(?:(?:container|image|network|volume) )?(?:inspect|logs|history|top)(?: |$)/
const ENGINE_REMOVES = /^(?:rmi?|remove|prune|down|reset)$/

const riskOfEngine = (words: readonly string[]): string => {
  if (ENGINE_READS.test(words.join(' ')))
    return 'it only reads, but its output may contain passwords'
  return words.some((word) => ENGINE_REMOVES.test(word))
    ? 'it may remove containers and their data'
    : 'it may change containers and their data'
}

const riskOf = (name: string, words: readonly string[]): string | undefined => {
  const risk = `${name} ${words[0] ?? ''}`
  if (Object.hasOwn(RISKS, risk)) return RISKS[risk]
  if (Object.hasOwn(RISKS, name)) return RISKS[name]
  if (name === 'docker' || name === 'podman') return riskOfEngine(words)
  if (name === 'sed' && words.some((word) => IN_PLACE.test(word)))
    return 'it rewrites the file without showing you the diff'
  return READERS.test(name) && words.some((word) => word.startsWith('/') && !isReadable(word))
    ? 'the file may contain passwords or keys'
    : undefined
}

/** A path that may not be listed, also as the value of a flag. */
const isSecret = (word: string): boolean => {
  const path = word.replace(/^[^/]*=/, '')
  return path.startsWith('/') && !isListable(resolvePath(path))
}

const guestIn = (name: string, words: readonly string[]): ShellTarget[] => {
  const id = /^(?:qm|pct|vzdump)$/.test(name)
    ? words.find((w) => /^[1-9]\d{2,8}$/.test(w))
    : undefined
  return id === undefined ? [] : [{ kind: 'guest', id }]
}
