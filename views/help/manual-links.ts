import { html } from 'hono/html'
import { shownLines } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

/** A message, in which an address of the manual becomes a link. */
export const withManualLinks = (message: string): Html =>
  html`${shownLines(message)
    .split(/(?<= )(\/help\/[\w#-]+)/)
    .map((part, i) => (i % 2 === 0 ? part : html`<a href="${part}">the manual</a>`))}`
