/** The head of a page: its path, its title, and a line of facts. */
import { html } from 'hono/html'
import type { LiveName } from '../../lib/base/urls.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import type { Html } from '../layout.ts'
import type { Following } from '../live/following.ts'

export type Crumb = { text: string; href?: string | undefined }

export const crumbs = (steps: readonly Crumb[]): Html =>
  html`<nav aria-label="Path"><ol class="crumbs">${steps.map(({ text, href }, i) => {
    const last = i === steps.length - 1
    return html`<li${last ? html` aria-current="page"` : ''}>${href && !last ? html`<a href="${href}">${text}</a>` : text} </li>`
  })}</ol></nav>`

export type HeaderSubject = {
  sign?: { state: StateSign; label: string } | undefined
  /** A number before the name, in the monospaced font. */
  number?: string | undefined
  title: string
  facts?: readonly (Html | string)[]
  right?: Html | undefined
}

export const subject = ({ sign, number, title, facts = [], right }: HeaderSubject): Html =>
  html`<div class="subject">${sign ? glyph(sign.state, sign.label) : ''}<h1 class="display">${
    number ? html`<span class="fig">${number}</span> ` : ''
  }${title}</h1>${facts.map((f) => html`<span>${f}</span>`)}${right ? html`<div class="right">${right}</div>` : ''}</div>`

/** The title of a page, and its path if it is below another page. */
export const head = (path: readonly Crumb[], what: HeaderSubject): Html =>
  html`<div class="head">${path.length > 1 ? crumbs(path) : ''}${subject(what)}</div>`

export type HeaderFact = [what: string, is: Html | string]

export const pairs = (rows: readonly HeaderFact[]): Html =>
  html`<dl class="pairs">${rows.map(([what, is]) => html`<div><dt>${what}</dt><dd>${is}</dd></div>`)}</dl>`

/** The same for a terminal. */
export const pairLines = (rows: readonly [string, string][]): string[] => {
  const widest = Math.max(0, ...rows.map(([what]) => what.length))
  return rows.map(([what, is]) => `  ${what.padEnd(widest)}  ${is.replace(/\u2009/g, ' ')}`)
}

/** A page without its frame. */
export type PageBody = Following & {
  title: string
  body: Html
  /** Scripts and style sheets in static/ that only this page needs. */
  assets?: readonly string[] | undefined
  /** Panels that update live. */
  live?: readonly LiveName[] | undefined
  /** The last update that these panels show. */
  since?: string | undefined
  /** Without JavaScript: where the page redirects to, and when. */
  onward?: { seconds: number; href: string } | undefined
  /** Without JavaScript, the page reloads after so many seconds; 0 = never. */
  reloadS?: number | undefined
}
