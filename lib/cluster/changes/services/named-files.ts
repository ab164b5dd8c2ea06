/** Finds files that the log of a failing unit names, and that were written since it worked. Pure. */
import { isPlainPath } from '../../../base/sanitize.ts'
import { clockIn } from '../../inside/parse-services.ts'
import type { Inside } from '../../inside/types.ts'
import { listMounts, mayRead } from './roots.ts'

/** `workedAt` is the last look that found the service well (ms). */
export type Mention = { path: string; service: string; workedAt: number }
export type NamedFile = { path: string; service: string; how: 'added' | 'unproved' }

const MOST_MENTIONS = 8
/** An application writes its data and caches itself, so only code and configuration count. */
const CODE =
  /(?<![\w.-])\/(?:etc|opt|srv|var|home|root|usr)\/[\p{L}\p{M}\w./@+-]+\.(?:php|py|[cm]?js|rb|lua|sh|so|conf|ya?ml|toml|ini)\b/gu
const GENERATED = /cache|\/te?mp\/|\/storage\/|compiled|templates_c/i
/** An application runs without a new file in such a folder. Elsewhere, a new file has usually replaced another. */
const ADD_ON = /\/(?:(?:mu-)?plugins|extensions|addons|custom_components|[\w-]+\.d)\//

const listCode = (text: string): string[] =>
  (text.match(CODE) ?? []).filter((path) => isPlainPath(path) && !GENERATED.test(path))

export const listMentions = ({ examined }: Inside): Mention[] =>
  (examined?.services ?? []).flatMap(({ kind, name, log, workedAt }) => {
    if (kind !== 'unit' || !workedAt) return []
    const recent = log.filter(({ lastAt = 0 }) => lastAt >= workedAt)
    const paths = new Set(recent.flatMap(({ text }) => listCode(text)))
    return [...paths].slice(-MOST_MENTIONS).map((path) => ({ path, service: name, workedAt }))
  })

/** `at`: when the script began (ms). */
export const parseNamedFiles = (
  output: string,
  mentions: readonly Mention[],
  at: number,
): NamedFile[] => {
  const [head = '', ...blocks] = output.split(/^service /m)
  const toOwnTime = clockIn(head, at)
  return mentions.flatMap(({ path: named, service, workedAt }): NamedFile[] => {
    const block = blocks.find((one) => one.startsWith(`named:${named}\n`)) ?? ''
    const [, path = '', ...times] = /^times (\S+) (\d+) (\d+) (\d+)$/m.exec(block) ?? []
    // A service could point a link at any file.
    if (listCode(path)[0] !== path || !mayRead({ scope: 'top', path }, listMounts(head))) return []
    const [wasWritten, hasChanged, hasNewEntry] = times.map(
      (time) => (toOwnTime(Number(time) * 1000) ?? 0) > workedAt,
    )
    if (!hasChanged || !(wasWritten || hasNewEntry)) return []
    return [{ path, service, how: hasNewEntry && ADD_ON.test(path) ? 'added' : 'unproved' }]
  })
}
