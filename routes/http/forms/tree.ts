/** Reads and changes a parsed page. */
import { type DefaultTreeAdapterMap, defaultTreeAdapter, parseFragment } from 'parse5'

export type Element = DefaultTreeAdapterMap['element']
type Parent = DefaultTreeAdapterMap['parentNode']

export const listBelow = ({ childNodes }: Parent, found: Element[] = []): Element[] => {
  for (const one of childNodes)
    if ('tagName' in one) {
      found.push(one)
      listBelow('content' in one ? one.content : one, found)
    }
  return found
}

export const listAbove = ({ parentNode }: Element): Element[] =>
  parentNode && 'tagName' in parentNode ? [parentNode, ...listAbove(parentNode)] : []

export const getAttribute = ({ attrs }: Element, name: string): string | undefined =>
  attrs.find((one) => one.name === name)?.value

/** `true` sets an attribute without a value, and `false` removes it. */
export const setAttribute = (element: Element, name: string, value: string | boolean): void => {
  element.attrs = element.attrs.filter((one) => one.name !== name)
  if (value !== false) element.attrs.push({ name, value: value === true ? '' : value })
}

export const getText = ({ childNodes }: Element): string =>
  childNodes.map((one) => ('value' in one ? one.value : '')).join('')

export const setText = (element: Element, text: string): void => {
  element.childNodes = []
  defaultTreeAdapter.insertText(element, text)
}

/** Inserts one element of escaped HTML as the child with this index, and returns it. */
export const insert = (parent: Parent, index: number, markup: unknown): Element => {
  const element = listBelow(parseFragment(String(markup)))[0]!
  element.parentNode = parent
  parent.childNodes.splice(index, 0, element)
  return element
}

export const insertBeside = (
  anchor: Element,
  side: 'before' | 'after',
  markup: unknown,
): Element => {
  const parent = anchor.parentNode!
  return insert(parent, parent.childNodes.indexOf(anchor) + (side === 'after' ? 1 : 0), markup)
}

/** `controls` are its fields and buttons, also those that name it from outside. */
export type Form = { element: Element; controls: Element[] }

export const listForms = (all: readonly Element[]): Form[] => {
  const forms = all
    .filter(({ tagName }) => tagName === 'form')
    .map((element): Form => ({ element, controls: [] }))
  const byElement = new Map<Element | undefined, Form>(forms.map((one) => [one.element, one]))
  const byId = new Map(forms.map((one) => [getAttribute(one.element, 'id'), one]))
  for (const control of all.filter(({ tagName }) =>
    /^(?:input|select|textarea|button)$/.test(tagName),
  )) {
    const id = getAttribute(control, 'form')
    const form = id
      ? byId.get(id)
      : byElement.get(listAbove(control).find((one) => byElement.has(one)))
    form?.controls.push(control)
  }
  return forms
}
