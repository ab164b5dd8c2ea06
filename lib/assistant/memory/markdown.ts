/**
 * The memory as Markdown, the same for models and people: one line per entry, grouped by tier.
 * Untrusted entries are separate, as JSON with their source.
 */
import { dateTime, percent } from '../../base/format.ts'
import type { MemoryEntry, MemoryTier } from '../../tools/memory/entries.ts'
import { tierNames, tiers } from './tiers.ts'

const HEAD = '# Memory'
export const NOTHING = 'No memory entries yet.'

/** Bytes per token, a cautious estimate: English prose has 4, numbers and addresses 2 to 3. */
const BYTES_PER_TOKEN = 3
export const tokensOf = (text: string): number =>
  Math.ceil(Buffer.byteLength(text, 'utf8') / BYTES_PER_TOKEN)
export const bytesIn = (tokens: number): number => tokens * BYTES_PER_TOKEN

/** All entries as Markdown, sorted by tier and age. */
export const renderEntries = (entries: readonly MemoryEntry[], timeZone: string): string => {
  if (entries.length === 0) return `${HEAD}\n\n${NOTHING}\n`
  const trusted = entries.filter((e) => !e.tainted)
  const blocks = tierNames.flatMap((tier) => renderTier(tier, trusted, timeZone))
  return `${[HEAD, ...blocks, ...renderUntrusted(entries, timeZone)].join('\n\n')}\n`
}

const renderTier = (
  tier: MemoryTier,
  entries: readonly MemoryEntry[],
  timeZone: string,
): string[] => {
  const lines = sortById(entries.filter((e) => e.tier === tier)).map((e) =>
    renderEntry(e, timeZone),
  )
  return lines.length === 0 ? [] : [`## ${tiers[tier].title}\n\n${lines.join('\n')}`]
}

const renderUntrusted = (entries: readonly MemoryEntry[], timeZone: string): string[] => {
  const lines = sortById(entries.filter((e) => e.tainted)).map((e) =>
    renderUntrustedEntry(e, timeZone),
  )
  const { title, what } = tiers.untrusted
  return lines.length === 0 ? [] : [`## ${title}\n\n${what}\n\n${lines.join('\n')}`]
}

/**
 * The number of bytes that an entry adds to the file, at most. `has` contains the sections that
 * already exist.
 */
export const bytesAdded = (e: MemoryEntry, sections: Set<string>, timeZone: string): number => {
  const block = e.tainted ? 'tainted' : e.tier
  const { title, what } = tiers[e.tainted ? 'untrusted' : e.tier]
  const heading = sections.has(block) ? '' : `\n\n## ${title}\n\n${e.tainted ? `${what}\n\n` : ''}`
  const first = sections.size === 0 ? `${HEAD}\n` : ''
  sections.add(block)
  const line = e.tainted ? renderUntrustedEntry(e, timeZone) : renderEntry(e, timeZone)
  return Buffer.byteLength(`${first}${heading}${line}\n`, 'utf8')
}

const sortById = (entries: readonly MemoryEntry[]) => entries.toSorted((a, b) => a.id - b.id)

/** The number in front keeps the text from starting a heading or a list. */
const renderEntry = (e: MemoryEntry, timeZone: string): string =>
  `- (${e.id}) ${e.about ? `${e.about}${e.key ? ` ${e.key}` : ''}: ` : ''}${disarm(e.text)} [${remarks(e, timeZone)}]`

const remarks = (e: MemoryEntry, timeZone: string): string =>
  [
    disarm(e.source),
    day(e.edited?.at ?? e.madeAt, timeZone),
    ...(e.confidence < 1 ? [`${percent(e.confidence).replace(/\u2009/g, ' ')} sure`] : []),
    ...(e.verified ? [] : [`not verified since ${day(e.checkedAt, timeZone)}`]),
    ...(e.pinned ? ['pinned'] : []),
  ].join(', ')

/** As JSON, so that the text cannot close its own quotes. */
const renderUntrustedEntry = (e: MemoryEntry, timeZone: string): string =>
  `- (${e.id}) ${disarm(
    JSON.stringify({
      source: e.source,
      ...(e.about && { about: e.about }),
      kind: e.tier,
      day: day(e.madeAt, timeZone),
      text: e.text,
    }),
  )}`

const day = (at: number, timeZone: string) => dateTime(at, timeZone).slice(0, 10)

/**
 * Breaks up HTML, links, images and markers of chat templates (`<|im_start|>`, `<tool_call>`,
 * `[INST]`).
 */
const disarm = (text: string): string =>
  text
    .replace(/<(?=\S)/g, '< ')
    .replace(/\](?=[([])/g, '] ')
    .replace(/\[(?=\/?[A-Z_]{3,}\])/g, '[ ')
