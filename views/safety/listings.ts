/** Scripts and differences on an approval card, whole and with every character visible. */
import { html } from 'hono/html'
import type { Listing } from '../../lib/tools/define-tool.ts'
import type { Html } from '../layout.ts'

/** A shell reads these as part of a word, where a person sees a space, a new line or nothing. */
const MISLEADING = /(?![ \t])[\p{C}\p{Z}\p{M}\p{Default_Ignorable_Code_Point}]/gu

const spelled = (line: string): string =>
  line.replace(MISLEADING, (c) => `\\u{${c.codePointAt(0)!.toString(16)}}`)

export const shownListing = ({
  title,
  lines,
  isDiff = false,
  isDetail,
  why,
}: Listing): Listing => ({
  title: spelled(title),
  lines: lines.map(spelled),
  isDiff,
  isDetail,
  why: why && spelled(why),
})

const classes: Partial<Record<string, string>> = { '+': 'added', '-': 'removed' }

export const listingFigure = ({ title, lines, isDiff, why }: Listing): Html =>
  html`${why ? html`<p class="grave">${why}</p>` : ''}<figure class="listing"><figcaption>${title}</figcaption><pre>${lines.map(
    (line) => html`<span class="${(isDiff && classes[line[0]!]) || ''}">${line}\n</span>`,
  )}</pre></figure>`

/** The bar keeps a line from passing for a row of the card. */
export const listingLines = ({ title, lines, why }: Listing): string[] => [
  ...(why ? [`  ${why}`] : []),
  `  ${title}:`,
  ...lines.map((line) => `  | ${line}`),
]
