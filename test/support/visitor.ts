/** A browser without JavaScript: it keeps cookies, follows redirects, and sends the forms of its page. */
import { parse } from 'parse5'
import {
  type Element,
  getAttribute,
  getText,
  listAbove,
  listBelow,
  listForms,
} from '../../routes/http/forms/tree.ts'

type Request = (url: string, init: RequestInit) => Response | Promise<Response>
export type Fields = Record<string, string | string[]>

/** `isPosted`: a reload would send a form again. */
export type Shown = { url: URL; status: number; html: string; all: Element[]; isPosted: boolean }
/** One button of a form. `controls` are the fields that are sent with it. */
export type Press = {
  form: Element
  button: Element
  controls: Element[]
  method: string
  action: URL
}

const has = (element: Element, name: string) => getAttribute(element, name) !== undefined
const isChoice = (control: Element) =>
  /^(checkbox|radio)$/.test(getAttribute(control, 'type') ?? '')

export const hasClass = (element: Element, name: string) =>
  getAttribute(element, 'class')?.split(' ').includes(name) === true

export const readText = (element: Element): string =>
  element.childNodes
    .map((one) => ('tagName' in one ? readText(one) : 'value' in one ? one.value : ''))
    .join('')
    .trim()

const isEnabled = (one: Element) => ![one, ...listAbove(one)].some((it) => has(it, 'disabled'))

export const listPresses = ({ all, url }: Shown): Press[] =>
  listForms(all).flatMap(({ element: form, controls: own }) => {
    if (has(form, 'hidden') || getAttribute(form, 'method') === 'dialog') return []
    const controls = own.filter(
      (one) => one.tagName !== 'button' && has(one, 'name') && isEnabled(one),
    )
    return own
      .filter(
        (one) =>
          one.tagName === 'button' && getAttribute(one, 'type') !== 'button' && isEnabled(one),
      )
      .map((button) => {
        const action = new URL(
          getAttribute(button, 'formaction') ?? getAttribute(form, 'action') ?? url.pathname,
          url,
        )
        const method = (
          getAttribute(button, 'formmethod') ??
          getAttribute(form, 'method') ??
          'get'
        ).toUpperCase()
        return { form, button, method, action, controls }
      })
  })

/** Returns what the control would send now. */
export const readValues = (control: Element): string[] => {
  if (control.tagName === 'textarea') return [getText(control)]
  if (isChoice(control))
    return has(control, 'checked') ? [getAttribute(control, 'value') ?? 'on'] : []
  if (control.tagName === 'input') return [getAttribute(control, 'value') ?? '']
  const options = listBelow(control).filter(({ tagName }) => tagName === 'option')
  const chosen = options.find((one) => has(one, 'selected')) ?? options[0]
  return chosen ? [getAttribute(chosen, 'value') ?? getText(chosen)] : []
}

export const openVisitor = (request: Request, origin: string, cookie: string) => {
  const jar = new Map(cookie.split('; ').map((one) => one.split('=') as [string, string]))
  const go = async (url: URL, from?: URL, body?: URLSearchParams): Promise<Shown> => {
    const headers = {
      accept: 'text/html',
      'upgrade-insecure-requests': '1',
      cookie: [...jar].map((one) => one.join('=')).join('; '),
      ...(from && { referer: from.href }),
      ...(body && { origin }),
    }
    const answer = await request(url.href, { method: body ? 'POST' : 'GET', headers, body })
    for (const line of answer.headers.getSetCookie()) {
      const [, name = '', value] = /^([^=]+)=([^;]*)/.exec(line)!
      if (value) jar.set(name, value)
      else jar.delete(name)
    }
    const { status } = answer
    const next = answer.headers.get('location')
    if (next && new URL(next, url).origin === origin)
      return go(new URL(next, url), from, status === 307 ? body : undefined)
    const isPage = answer.headers.get('content-type')?.startsWith('text/html')
    const html = isPage ? await answer.text() : ((await answer.body?.cancel()) ?? '')
    return { url, status, html, all: listBelow(parse(html)), isPosted: body !== undefined }
  }
  const send = (page: Shown, { controls, button, method, action }: Press, typed: Fields = {}) => {
    const fields = new URLSearchParams()
    for (const control of [...controls, button]) {
      const name = getAttribute(control, 'name')
      if (name === undefined || name in typed) continue
      const values =
        control === button ? [getAttribute(button, 'value') ?? ''] : readValues(control)
      for (const value of values) fields.append(name, value)
    }
    for (const [name, values] of Object.entries(typed))
      for (const value of [values].flat()) fields.append(name, value)
    return method === 'POST'
      ? go(action, page.url, fields)
      : go(new URL(`?${fields}`, action), page.url)
  }
  const open = (path: string) => go(new URL(path, origin))
  return {
    open,
    send,
    /** Sends exactly these fields, as if from a form on the page `from`. */
    post: (from: string, action: string, typed: Fields = {}) =>
      go(
        new URL(action, origin),
        new URL(from, origin),
        new URLSearchParams(
          Object.entries(typed).flatMap(([name, values]) =>
            [values].flat().map((value) => [name, value]),
          ),
        ),
      ),
    /** Opens a page, and sends its first form that goes to `action` and has all the typed fields. */
    async submit(path: string, action: string, typed: Fields = {}) {
      const page = await open(path)
      const fits = ({ controls, button }: Press) =>
        Object.entries(typed).every(([name, value]) =>
          [...controls, button].some(
            (one) =>
              getAttribute(one, 'name') === name &&
              (getAttribute(one, 'type') !== 'hidden' || getAttribute(one, 'value') === value),
          ),
        )
      const press = listPresses(page).find((one) => one.action.pathname === action && fits(one))
      if (!press) throw new Error(`${path} has no form for ${action} with ${Object.keys(typed)}.`)
      return send(page, press, typed)
    },
  }
}

export type Visitor = ReturnType<typeof openVisitor>

export const listReasons = ({ all }: Shown): Element[] =>
  all.filter((one) => hasClass(one, 'refusal'))

/** Returns the text of the toasts and of the reasons for a refusal. */
export const readOutcome = (page: Shown): string =>
  page.all
    .filter((one) => hasClass(one, 'toast') || hasClass(one, 'refusal'))
    .map(readText)
    .join(' ')

/** Returns what the visible fields with this name would send. */
export const readField = ({ all }: Shown, name: string): string[] =>
  all
    .filter(
      (one) =>
        /^(input|select|textarea)$/.test(one.tagName) &&
        getAttribute(one, 'name') === name &&
        getAttribute(one, 'type') !== 'hidden',
    )
    .flatMap(readValues)

/** Returns the names of the fields that have a reason beside them. */
export const listInvalid = ({ all }: Shown) =>
  all.filter((one) => has(one, 'aria-invalid')).map((one) => getAttribute(one, 'name'))
