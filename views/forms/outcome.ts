/** What a page says about the form that was just sent: a line of success, or the reasons for a refusal. */
import { html } from 'hono/html'
import type { AppError } from '../../lib/base/errors.ts'
import { capitalised, withStop } from '../../lib/base/format.ts'
import { glyph } from '../components/icons.ts'
import { shown, shownLines } from '../components/safe-text.ts'
import { toast } from '../components/toast.ts'
import { withManualLinks } from '../help/manual-links.ts'
import type { Html } from '../layout.ts'

/** The place in each page where its toasts begin. Text cannot imitate it, because its brackets are escaped. */
export const TOASTS = '<div id="toasts" class="toasts">'

export const addSuccess = (page: string, success: string): string =>
  page.replace(TOASTS, () => `${TOASTS}${toast({ state: 'proven', first: shown(success) })}`)

/** Tells that the message only repeats the details, or speaks of a tool and the API. */
export const isToldByDetails = ({ code }: AppError): boolean =>
  code === 'wrong-arguments' || code === 'wrong-fields'

export const toSentence = (text: string): string => withStop(capitalised(shown(text)))

/** These details name no field. */
const OF_THE_API = ['rule', 'action', 'site']

/** `omitted` has the fields that show their own reason. A dialog replaces each `data-field` with its label. */
export const describeRefusal = (error: AppError, omitted: readonly string[] = []): Html | '' => {
  const { message, next, details = {} } = error
  if (!isToldByDetails(error))
    return html`${shownLines(message)}${next ? html` ${withManualLinks(next)}` : ''}`
  const rest = Object.entries(details).filter(
    ([name]) => ![...omitted, ...OF_THE_API].includes(name),
  )
  return rest.length > 0
    ? html`${rest.map(([name, what], at) => html`${at > 0 ? ' ' : ''}The entry “<span data-field>${shown(name)}</span>” is not valid. ${toSentence(what)}`)}`
    : ''
}

export const reasonLine = (id: string, words: Html | string): Html =>
  html`<p class="mistake refusal" id="${id}" role="alert" tabindex="-1">${glyph('attention')}<span>${words}</span></p>`

export const reasonToast = (words: Html | string): Html =>
  html`<div class="toast failed refusal" role="alert" tabindex="-1">${glyph('failed')}<p>${words}</p></div>`

/** A parser drops the first line break of a text area. */
export const readOnlyText = (label: string, text: string): Html =>
  html`<div class="field rescued"><label>${label}<textarea class="input mono" rows="8" readonly>\n${text}</textarea></label></div>`
