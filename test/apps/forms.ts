/** Reads the forms of a page as a browser would send them. */
import { type DefaultTreeAdapterMap, parse } from 'parse5'

type Node = DefaultTreeAdapterMap['node']
type Element = DefaultTreeAdapterMap['element']

export type Field = { name: string; value: string; label: string }
/** `isMain`: it has the blue button of its page, or the one that confirms an approval. */
export type Form = { action: string; fields: Field[]; isMain: boolean }

const childrenOf = (node: Node): Node[] => ('childNodes' in node ? node.childNodes : [])

const findAll = (node: Node, tag: string): Element[] =>
  node.nodeName === tag
    ? [node as Element]
    : childrenOf(node).flatMap((child) => findAll(child, tag))

const textOf = (node: Node): string =>
  'value' in node ? node.value : childrenOf(node).map(textOf).join(' ')

const attributesOf = ({ attrs }: Element): Record<string, string | undefined> =>
  Object.fromEntries(attrs.map(({ name, value }) => [name, value]))

const readForm = (form: Element): Form => {
  const main = findAll(form, 'button').find((one) =>
    /\b(primary|armed)\b/.test(attributesOf(one).class ?? ''),
  )
  const fields = [...findAll(form, 'input'), ...(main ? [main] : [])].flatMap((input): Field[] => {
    const { id, name, type, checked, value } = attributesOf(input)
    const isChoice = type === 'checkbox' || type === 'radio'
    if (!name || (isChoice && checked === undefined)) return []
    const label = findAll(form, 'label').find((one) => attributesOf(one).for === id) ?? input
    // The label of a confirmation shows in bold what is to be typed.
    const given = name === 'typed' ? findAll(label, 'b').map(textOf).join('') : value
    return [{ name, value: given ?? (isChoice ? 'on' : ''), label: textOf(label).trim() }]
  })
  return { action: attributesOf(form).action ?? '', fields, isMain: main !== undefined }
}

export const readForms = (html: string): Form[] =>
  findAll(parse(html), 'form')
    .filter((form) => attributesOf(form).method === 'post')
    .map(readForm)

export const readMainText = (html: string): string =>
  findAll(parse(html), 'main').map(textOf).join(' ').replace(/\s+/g, ' ').trim()
