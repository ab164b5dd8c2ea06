/** The breaking changes that the community scripts announce for an application. Pure. */
import { tryParseJson } from '../../../base/input/json.ts'
import { harmless } from '../../../base/sanitize.ts'
import { filled, type ProxmoxRow, present, row, text } from '../../../cluster/proxmox/decode.ts'
import { linesAfter } from '../images/projects.ts'

export type Advisory = {
  /** The engine knows an advisory by the number of its pull request. */
  id: string
  text: string
  /** The engine refuses the update while the website lists such an advisory. */
  isBlocking: boolean
  /** This version of the application was installed when the advisory was read. */
  version: string | undefined
}

/** `hasAllAdvisories` is false if the website gave no answer that Jarvis understands. */
export type Advisories = { advisories: Advisory[]; hasAllAdvisories: boolean }

const MOST_ADVISORIES = 10

/** The fields are those that `check_breaking_change_guard` reads (ui/menu.func of community-scripts/core). */
const parseAdvisory = (entry: ProxmoxRow, version: string | undefined): Advisory => {
  const summary = filled(entry.summary) ?? filled(entry.pr_title) ?? 'It has no description'
  const steps = Array.isArray(entry.pre_update_steps)
    ? present(entry.pre_update_steps.map(filled))
    : []
  const link = filled(entry.pr_url)
  const source = link ? ` (${harmless(link, 150)})` : ''
  const first = steps.length > 0 ? `. Do this first: "${harmless(steps.join('; '), 600)}"` : ''
  return {
    id: harmless(text(entry.pr_number) ?? summary, 100),
    text: `"${harmless(summary, 300)}"${source}${first}`,
    isBlocking: entry.action === 'block',
    version,
  }
}

/**
 * Returns the advisories that no update of the guest has passed yet. The website drops one after 30 days,
 * so the `earlier` ones hold for as long as the application has the same version.
 */
export const parseAdvisories = (
  output: string,
  version: string | undefined,
  earlier: readonly Advisory[],
): Advisories => {
  const answer = tryParseJson(linesAfter(output, 'answer')[0] ?? '')
  const hasAllAdvisories = Array.isArray(answer)
  const listed = hasAllAdvisories ? answer.map((entry) => parseAdvisory(row(entry), version)) : []
  const dropped = earlier
    .filter((one) => version && one.version === version && !listed.some(({ id }) => id === one.id))
    .map((one) => ({ ...one, isBlocking: one.isBlocking && !hasAllAdvisories }))
  const seen = new Set(linesAfter(output, 'seen'))
  const advisories = [...listed, ...dropped].filter(({ id }) => !seen.has(id))
  return { advisories: advisories.slice(0, MOST_ADVISORIES), hasAllAdvisories }
}

export const describeAdvisory = ({ text, isBlocking }: Advisory): string =>
  isBlocking
    ? `The community scripts block its update because of a breaking change: ${text}`
    : `The community scripts have announced a breaking change: ${text}`
