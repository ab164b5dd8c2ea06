/** Why an updater would not update its application, known before it runs. Pure. */
import { quoteForReport } from '../../../base/not-understood.ts'
import { harmless } from '../../../base/sanitize.ts'

const IN_A_TERMINAL = 'Run "update" in the terminal of the guest.'

/** In a script for two systems, the function for the guest's system comes first. */
const UPDATE = /^(?:function )?update_(?:script|deb_based|alpine) ?\(\)/

/** These lines check, print or end, and change nothing. */
const IDLE =
  /^(?:#|$|header_info|check_container_|msg_\w+ |echo (?![^>]*>)|exit\b|return\b|if (?:! |\[)|else$|fi$)/

/** A question at the first level of its function is always asked. PHS_SILENT answers only the engine's menus. */
const QUESTION = /^ {2}read (?:-\w+ )*-\w*p /

/** Returns the reason if the text of the script shows that no run without a terminal can update. */
export const findRefusal = (script: string, app: string | undefined): string | undefined => {
  if (!app)
    return `Jarvis does not understand its updater. ${IN_A_TERMINAL} For a bug report: it sets no APP.`
  const lines = script.split('\n')
  const start = lines.findIndex((line) => UPDATE.test(line))
  if (start < 0) return 'The community scripts have withdrawn its updater.'
  const body = lines.slice(start + 1, lines.indexOf('}', start))
  if (body.some((line) => QUESTION.test(line)))
    return `Its updater asks a question. ${IN_A_TERMINAL}`
  if (!body.every((line) => IDLE.test(line.trim()))) return undefined
  const said = body.findLast((line) => /^\s*msg_/.test(line))
  const words = /"([^"]*)" *$/.exec(said ?? '')?.[1]?.replace(/\$\{?APP\}?/g, () => app)
  const quoted = words && harmless(words.replace(/\$\{\w+\}|\\n/g, '').trim(), 200)
  return `Its updater cannot update it${quoted ? `, and says: "${quoted}"` : '.'}`
}

const nameOf = (system: string): string => system.charAt(0).toUpperCase() + system.slice(1)

/**
 * The engine skips the update unless the guest has that system, or its owner has `accepted` the difference
 * (`check_container_os_guard`). All three are like `debian 13`.
 */
export const findWrongSystem = (
  needed: string | undefined,
  { system, accepted }: { system?: string | undefined; accepted?: string | undefined },
): string | undefined => {
  if (!needed || !system?.includes(' ') || accepted === needed) return undefined
  if (system === needed || system.startsWith(`${needed}.`)) return undefined
  return `Its updater needs ${nameOf(needed)}, and the guest has ${nameOf(harmless(system, 40))}.`
}

export const describeStrange = (line: string): string =>
  `Jarvis does not understand its /usr/bin/update. ${IN_A_TERMINAL} ${quoteForReport(line || 'the file has no command')}`

/** Returns a warning if the updater, which demands the `system`, would skip its update on Debian 13. */
export const warnOfNextRelease = (updater?: {
  name: string
  system?: string | undefined
}): string | undefined =>
  updater?.system === 'debian 12'
    ? `The updater of ${updater.name} still needs Debian 12, and will refuse to run after the upgrade`
    : undefined
