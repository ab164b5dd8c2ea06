/** Puts what was typed, and why it was refused, into the page from which a form was sent. Pure. */
import { parse, serialize } from 'parse5'
import {
  describeRefusal,
  isToldByDetails,
  readOnlyText,
  reasonLine,
  reasonToast,
  toSentence,
} from '../../../views/forms/outcome.ts'
import type { RefusedForm } from './refused.ts'
import {
  type Element,
  type Form,
  getAttribute,
  getText,
  insert,
  insertBeside,
  listAbove,
  listBelow,
  listForms,
  setAttribute,
  setText,
} from './tree.ts'

const LONG_TEXT = 80
const MOST_RESCUED = 10

const isOf = (element: Element, ...tags: string[]): boolean => tags.includes(element.tagName)
const has = (element: Element, name: string): boolean => getAttribute(element, name) !== undefined
const isHidden = (control: Element): boolean => getAttribute(control, 'type') === 'hidden'
const isField = (control: Element): boolean =>
  !isOf(control, 'button') && !isHidden(control) && has(control, 'name')

const listTyped = (control: Element, { typed }: RefusedForm): string[] =>
  typed?.get(getAttribute(control, 'name') ?? '') ?? []

/** A browser sends each line break as CRLF. */
const hasOtherValue = (control: Element, refused: RefusedForm): boolean => {
  const typed = listTyped(control, refused).map((text) => text.replaceAll('\r', ''))
  return (
    isHidden(control) && typed.length > 0 && !typed.includes(getAttribute(control, 'value') ?? '')
  )
}

/**
 * A hidden field names the object of its form, unless `data-refill` says which value it takes after a refusal: the one
 * that was `sent`, such as the version that its writer has seen, or the `fresh` one.
 */
const isOfOtherObject = (control: Element, refused: RefusedForm): boolean =>
  hasOtherValue(control, refused) &&
  !has(control, 'data-refill') &&
  getAttribute(control, 'name') !== 'next'

const isSent = (control: Element): boolean => getAttribute(control, 'data-refill') === 'sent'

/** Keys and tokens are long too, but have no blanks. */
const isWorthCopying = (text: string): boolean =>
  text.includes('\n') || (text.length >= LONG_TEXT && text.includes(' '))

/** Several forms may share an address. Their hidden fields and the names of the others tell them apart. */
const findForm = (all: readonly Element[], url: string, refused: RefusedForm): Form | undefined => {
  const leadsThere = (address: string | undefined): boolean =>
    address !== undefined && new URL(address, url).pathname === refused.action
  const rate = (one: Element): number => {
    const typed = listTyped(one, refused)
    if (isField(one)) return Math.sign(typed.length)
    if (typed.includes(getAttribute(one, 'value') ?? '')) return 1
    return isHidden(one) ? -1 : 0
  }
  const countMatches = ({ controls }: Form): number =>
    controls.reduce((sum, one) => sum + rate(one), 0)
  return listForms(all)
    .filter(
      ({ element, controls }) =>
        leadsThere(getAttribute(element, 'action') ?? '') ||
        controls.some((one) => leadsThere(getAttribute(one, 'formaction'))),
    )
    .filter(({ controls }) => !controls.some((one) => isOfOtherObject(one, refused)))
    .sort((a, b) => countMatches(b) - countMatches(a))[0]
}

/** A person's own password and one-time codes are typed again, and no browser lets a page choose a file. */
const staysEmpty = (control: Element): boolean =>
  /^(?:current-password|new-password|one-time-code)$/.test(
    getAttribute(control, 'autocomplete') ?? '',
  ) || getAttribute(control, 'type') === 'file'

/** After somebody else's change, a text stands below the present one. Returns whether that is so. */
const showPresentText = ({ controls }: Form, refused: RefusedForm): boolean => {
  const area = controls.find((one) => isOf(one, 'textarea') && getText(one) !== '')
  const isOutdated = (one: Element): boolean => isSent(one) && hasOtherValue(one, refused)
  if (!area || refused.error.kind !== 'conflict' || !controls.some(isOutdated)) return false
  insertBeside(
    area,
    'before',
    readOnlyText(
      'This is the present text. Your own is below it, and would replace it.',
      getText(area),
    ),
  )
  return true
}

const restoreInput = (form: Form, refused: RefusedForm): void => {
  const hasSeen = showPresentText(form, refused)
  const controls = form.controls.filter((one) => !isHidden(one) || (isSent(one) && !hasSeen))
  const used = new Map<string | undefined, number>()
  for (const control of controls.filter((one) => !isOf(one, 'button') && !staysEmpty(one))) {
    const [name, values] = [getAttribute(control, 'name'), listTyped(control, refused)]
    if (name === undefined || has(control, 'disabled')) continue
    if (isOf(control, 'select'))
      for (const option of listBelow(control))
        setAttribute(
          option,
          'selected',
          values.includes(getAttribute(option, 'value') ?? getText(option)),
        )
    else if (/^(?:checkbox|radio)$/.test(getAttribute(control, 'type') ?? ''))
      setAttribute(control, 'checked', values.includes(getAttribute(control, 'value') ?? 'on'))
    else {
      const value = values[used.get(name) ?? 0]
      used.set(name, (used.get(name) ?? 0) + 1)
      if (value === undefined) continue
      // A parser drops the first line break of a text area.
      if (isOf(control, 'textarea')) setText(control, `\n${value}`)
      else setAttribute(control, 'value', value)
    }
  }
}

const markField = (
  field: Element,
  words: Parameters<typeof reasonLine>[1],
  index: number,
): void => {
  const id = `refusal-${index}`
  const anchor = listAbove(field).find((one) => isOf(one, 'label')) ?? field
  // The end of a long text may be out of view.
  insertBeside(anchor, isOf(field, 'textarea') ? 'before' : 'after', reasonLine(id, words))
  setAttribute(field, 'aria-invalid', 'true')
  setAttribute(
    field,
    'aria-describedby',
    `${id} ${getAttribute(field, 'aria-describedby') ?? ''}`.trim(),
  )
}

/** Returns the elements that must be in view. The first one gets the focus. */
const showReasons = (form: Form, { error }: RefusedForm): Element[] => {
  const fields = form.controls.filter(isField)
  const findField = (name: string | undefined): Element | undefined =>
    fields.find((one) => getAttribute(one, 'name') === name?.split('.')[0])
  const reasons = new Map<Element, Parameters<typeof reasonLine>[1]>()
  const details = Object.entries(error.kind === 'invalid' ? (error.details ?? {}) : {})
  const named = details.filter(([name]) => findField(name))
  const told = isToldByDetails(error) ? named : []
  for (const [name, what] of told) reasons.set(findField(name)!, toSentence(what))
  const rest = describeRefusal(
    error,
    told.map(([name]) => name),
  )
  const only = error.kind === 'invalid' && fields.length === 1 && fields[0]
  const meant = findField(error.details?.field ?? named[0]?.[0]) ?? only
  const isBeside = meant && !reasons.has(meant)
  if (rest && isBeside) reasons.set(meant, rest)
  const marked = fields.filter((one) => reasons.has(one))
  for (const [index, field] of marked.entries()) markField(field, reasons.get(field)!, index + 1)
  return rest && !isBeside
    ? [...marked, insert(form.element, 0, reasonLine('refusal-0', rest))]
    : marked
}

/** A popover is closed again on the new page, and a form of buttons has no room for a sentence. */
const canShowReasons = ({ element, controls }: Form): boolean =>
  controls.some(isField) &&
  ![element, ...listAbove(element)].some((one) => has(one, 'popover') || has(one, 'hidden'))

/** `url` is the address of the page. */
export const refill = (page: string, url: string, refused: RefusedForm): string => {
  const document = parse(page)
  const all = listBelow(document)
  const findById = (id: string) => all.find((one) => getAttribute(one, 'id') === id)
  // The wall has no forms, and no place for their reasons.
  if (!findById('toasts')) return page
  const form = findForm(all, url, refused)
  if (form && refused.typed) restoreInput(form, refused)
  const homeless = [...((!form && refused.typed) || [])].flatMap(([name, texts]) =>
    texts.filter(isWorthCopying).map((text) => ({ name, text })),
  )
  // A hidden field may hold the text as it was before the edit.
  const label = (name: string): string =>
    homeless.length > 1 ? `The form has sent this as “${name}”.` : 'This is what you have typed.'
  const copies = [
    ...homeless.map(({ name, text }) => readOnlyText(label(name), text)),
    ...(refused.masked ?? []).map((text) =>
      readOnlyText('This is what you have typed, without its secrets.', text),
    ),
  ]
  for (const copy of copies.slice(0, MOST_RESCUED))
    insert((findById('main') ?? findById('toasts'))!, 0, copy)
  const isInForm = form && canShowReasons(form)
  // Live updates leave such a form alone, and leaving it asks first.
  if (isInForm) setAttribute(form.element, 'data-refused', true)
  const shown = isInForm
    ? showReasons(form, refused)
    : [insert(findById('toasts')!, 0, reasonToast(describeRefusal(refused.error)))]
  for (const one of [...shown, ...(form ? [form.element] : [])].flatMap(listAbove))
    if (isOf(one, 'details')) setAttribute(one, 'open', true)
  for (const one of all) setAttribute(one, 'autofocus', false)
  if (shown[0]) setAttribute(shown[0], 'autofocus', true)
  return serialize(document)
}
