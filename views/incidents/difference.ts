/** The lines that "worked" and those of "now", which stand beside the button that puts them back. */
import { createHash } from 'node:crypto'
import { html } from 'hono/html'
import { cut } from '../../lib/base/output/columns.ts'
import type { Html } from '../layout.ts'
import { shownListing } from '../safety/listings.ts'
import { withPathBreaks } from './path-breaks.ts'

/** `subject` is the path of a file, or else the title. Each line begins with `-`, `+` or a space. */
export type DiffView = { title: string; lines: string[]; subject?: string }

const MOST_LINES = 6
const MOST_COLUMNS = 100

const listDiffering = ({ title, lines }: DiffView): string[] =>
  shownListing({ title, lines: lines.filter((line) => /^[+-]/.test(line)) }).lines

/** Identifies what a reader sees. A difference that is not drawn whole has no digest. */
export const digestDifference = (difference: DiffView | undefined): string | undefined => {
  if (!difference) return undefined
  const { title, subject = title } = difference
  const lines = listDiffering(difference)
  const isWhole =
    lines.length <= MOST_LINES && lines.every((line) => cut(line, MOST_COLUMNS) === line)
  if (lines.length === 0 || !isWhole) return undefined
  const text = JSON.stringify([subject, lines])
  return createHash('sha256').update(text).digest('base64url').slice(0, 22)
}

export const drawDifference = (difference: DiffView | undefined): Html | '' => {
  const lines = difference ? listDiffering(difference) : []
  if (!difference || lines.length === 0) return ''
  const rows = lines.slice(0, MOST_LINES).map((line) => {
    const [kind, label] = line.startsWith('-') ? ['worked', 'worked'] : ['broken', 'now   ']
    return html`<p class="${kind}">${label}${cut(line, MOST_COLUMNS).slice(1)}</p>`
  })
  const { title } = shownListing({ title: difference.title, lines: [] })
  return html`<figure class="evidence"><figcaption>${withPathBreaks(title)}</figcaption>${rows}${lines.length > rows.length ? '…' : ''}</figure>`
}
