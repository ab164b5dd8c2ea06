/** Finds the pages and buttons of the demo as one role, presses each kind, and lists what went wrong. */
import { minutes } from '../../../lib/base/clock.ts'
import { type Element, getAttribute, listAbove } from '../../../routes/http/forms/tree.ts'
import { allRoutes } from '../../../routes/index.ts'
import { alice } from '../../support/cast.ts'
import { type CheckedDemo, openCheckedDemo } from '../../support/checked-demo.ts'
import {
  type Fields,
  hasClass,
  listPresses,
  listReasons,
  openVisitor,
  type Press,
  readOutcome,
  readText,
  readValues,
  type Shown,
  type Visitor,
} from '../../support/visitor.ts'

/** Pages of one kind differ in their buttons, as those of a container and of a virtual machine do. */
const PAGES_PER_KIND = 4
const READ_ALL = /^\/(guests\/:vmid|nodes\/:node|apps\/:id|incidents\/:id)$/
const WRONG = 'not <right> & "ünusual" -1'
/** Each of these ends the walk for all later buttons, so they come last, in this order. */
const LAST = [
  '/settings/automation/',
  '/lab/',
  '/nodes/',
  '/settings/users/',
  '/stop',
  '/settings/sessions',
  '/logout',
]

const routes = (await allRoutes()).map((route) => ({
  route,
  shape: new RegExp(`^${route.path.replace(/:\w+(\{.*\})?/g, '[^/]+')}$`),
}))

const findRoute = (method: string, { pathname }: URL) =>
  routes.find(
    ({ route, shape }) =>
      [route.method].flat().includes(method.toLowerCase()) && shape.test(pathname),
  )?.route

const nameOf = (control: Element) => getAttribute(control, 'name')!
const isTyped = (control: Element) =>
  control.tagName === 'textarea' ||
  (control.tagName === 'input' &&
    !/^(hidden|checkbox|radio|file)$/.test(getAttribute(control, 'type') ?? ''))
const isOwnPassword = (control: Element) =>
  /^(current-password|new-password|one-time-code)$/.test(
    getAttribute(control, 'autocomplete') ?? '',
  )

/** A button is of another kind if its route, its value or the fields of its form differ. */
const kindOf = ({ method, action, button, controls }: Press): string =>
  [
    method,
    findRoute(method, action)?.path ?? action.pathname,
    /^(verb|action|state|ask)$/.test(nameOf(button))
      ? getAttribute(button, 'value')
      : nameOf(button),
    [...new Set(controls.map((one) => nameOf(one).replace(/\d+/g, '')))].join(),
  ].join(' ')

const fill = ({ controls }: Press, text: string, password: string): Fields =>
  Object.fromEntries(
    controls.filter(isTyped).map((one) => [nameOf(one), isOwnPassword(one) ? password : text]),
  )

const isErrorPage = ({ all }: Shown) => all.some((one) => hasClass(one, 'failure'))

const isInView = (element: Element): boolean =>
  listAbove(element).every(
    (one) =>
      (one.tagName !== 'details' || getAttribute(one, 'open') !== undefined) &&
      ['hidden', 'popover'].every((name) => getAttribute(one, name) === undefined),
  )

const judgeRefusal = (after: Shown, press: Press, typed: Fields): string[] => {
  const reasons = listReasons(after)
  const focused = after.all.find((one) => getAttribute(one, 'autofocus') !== undefined)
  const faults = []
  if (!reasons.every(isInView) || reasons.some((one) => readText(one) === ''))
    faults.push('its reason is out of view')
  if (!focused || !(reasons.includes(focused) || getAttribute(focused, 'aria-invalid')))
    faults.push('its reason has no focus')
  const kept = after.all
    .filter(isTyped)
    .flatMap((one) => readValues(one).map((value) => `${nameOf(one)}=${value}`))
  for (const control of press.controls.filter((one) => isTyped(one) && !isOwnPassword(one)))
    if (typed[nameOf(control)] && !kept.includes(`${nameOf(control)}=${typed[nameOf(control)]}`))
      faults.push(`${nameOf(control)} is lost`)
  return faults
}

const judge = (before: Shown, after: Shown, press: Press, typed: Fields): string[] => {
  if (isErrorPage(after) && after.url.href !== before.url.href)
    return [`it ends on the error page ${after.status}`]
  if (listReasons(after).length > 0) return judgeRefusal(after, press, typed)
  const isSilent =
    press.method === 'POST' &&
    !after.all.some((one) => hasClass(one, 'outcome')) &&
    !after.isPosted &&
    after.url.href === before.url.href &&
    !readOutcome(after) &&
    !after.html.includes(' data-posted')
  return isSilent ? ['it says nothing'] : []
}

/** Only a popover or a fold asks before the button can be pressed, and a password is a question too. */
const asksFirst = ({ button, controls }: Press) =>
  listAbove(button).some(
    (one) => getAttribute(one, 'popover') !== undefined || one.tagName === 'details',
  ) || controls.some(isOwnPassword)

/** The live panels are drawn once for all roles, and static/roles.css hides these parts. */
const isOffered = (element: Element, { all }: Shown): boolean => {
  const body = all.find(({ tagName }) => tagName === 'body')!
  const [isViewer, isOperator] = ['data-viewer', 'data-operator'].map(
    (name) => getAttribute(body, name) !== undefined,
  )
  if (!isViewer && !isOperator) return true
  const line = [element, ...listAbove(element)]
  const isOfAdmin = (one: Element) =>
    getAttribute(one, 'data-admin') !== undefined ||
    getAttribute(one, 'action') === '/terminals' ||
    /^\/terminals|\/console$|^\/settings\/(?!login|appearance)/.test(
      getAttribute(one, 'href') ?? '',
    )
  const isIn = (...names: string[]) => line.some((one) => names.some((name) => hasClass(one, name)))
  const isOfPanel =
    isIn('row-acts') ||
    (hasClass(element, 'btn') &&
      element.tagName === 'button' &&
      isIn('hud', 'scenarios', 'waiting'))
  return !line.some(isOfAdmin) && !(isViewer && isOfPanel)
}

const listOffered = (page: Shown): Press[] =>
  listPresses(page).filter(({ button }) => isOffered(button, page))

const crawl = async (visitor: Visitor, faults: Set<string>): Promise<Map<string, string>> => {
  const [queue, visits, found] = [new Set(['/']), new Map(), new Map<string, string>()]
  for (const address of queue) {
    const url = new URL(address, 'http://any')
    const route = findRoute('GET', url)
    const kind = `${route?.path} ${[...url.searchParams.keys()]}`
    visits.set(kind, (visits.get(kind) ?? 0) + 1)
    const most = url.search ? 1 : READ_ALL.test(route?.path ?? '') ? Infinity : PAGES_PER_KIND
    if (
      visits.get(kind) > most ||
      url.searchParams.has('as') ||
      route?.types?.includes('text/html') === false
    )
      continue
    const page = await visitor.open(address)
    if (isErrorPage(page))
      faults.add(
        `A link leads to the error page ${page.status} of ${kind}: ${page.all.filter((one) => hasClass(one, 'lead')).map(readText)}`,
      )
    for (const press of listOffered(page))
      if (!found.has(kindOf(press))) found.set(kindOf(press), address)
    for (const link of page.all.filter((one) => one.tagName === 'a' && isOffered(one, page))) {
      const next = new URL(getAttribute(link, 'href') ?? '', page.url)
      if (next.origin === page.url.origin) queue.add(next.pathname + next.search)
    }
  }
  return found
}

/** Records each request that was refused for want of a right, whether by the guard or by a tool. */
const visit = async (demo: CheckedDemo, role: string, forbidden: string[]): Promise<Visitor> => {
  const { id: accountId } = await demo.auth.accounts.create({ ...alice, name: role, role })
  const { site } = demo.website()
  const request = async (url: string, init: RequestInit) => {
    let answer: Response | undefined
    void Promise.resolve(site.request(url, init)).then((got) => (answer = got))
    await demo.pass(minutes(3), () => answer)
    if (answer!.status === 403 || answer!.headers.get('x-refusal') === 'forbidden')
      forbidden.push(url)
    return answer!
  }
  const { secret } = demo.auth.sessions.open({ accountId, address: '', browser: '' })
  return openVisitor(request, demo.url, `jv_session=${secret}`)
}

export const walk = async (role: 'admin' | 'operate' | 'view') => {
  const demo = await openCheckedDemo({ hasFiles: true, hasFaultPage: true })
  const [faults, forbidden, pressed] = [new Set<string>(), [] as string[], new Set<string>()]
  try {
    // An account decides only about requests that come after it.
    const visitor = await visit(demo, role, forbidden)
    demo.scenarios.on('service-corrupt', '302')
    const caller = { kind: 'machine', name: 'script', scope: 'operate', from: 'test' } as const
    void demo.tools.call({ tool: 'guest_stop', args: { vmid: 303 }, caller })
    await demo.pass(minutes(5))
    const rank = (kind: string) => LAST.findIndex((path) => kind.startsWith(`POST ${path}`))
    const found = [...(await crawl(visitor, faults))].sort(([a], [b]) => rank(a) - rank(b))
    forbidden.length = 0
    for (const [kind, address] of found) {
      const page = await visitor.open(address)
      const press = listOffered(page).find((one) => kindOf(one) === kind)
      if (!press) continue
      pressed.add(kind)
      const note = (fault: string) =>
        faults.add(`${kind}, "${readText(press.button)}" on ${address}: ${fault}`)
      if (
        press.method === 'POST' &&
        findRoute('DELETE', press.action) &&
        !asksFirst(press) &&
        !kind.includes('/sessions/')
      )
        note('it deletes without asking')
      const asShown = fill(
        { ...press, controls: press.controls.filter(isOwnPassword) },
        '',
        alice.password,
      )
      // The usual servers of models and channels are not the test's own.
      for (const name of press.controls.filter(isTyped).map(nameOf))
        if (name === 'url' || name === 'server') asShown[name] = demo.url
      const tries = press.controls.some(isTyped)
        ? [fill(press, '', ''), fill(press, WRONG, alice.password), asShown, asShown]
        : [{}, {}]
      for (const typed of tries) {
        const after = await visitor.send(page, press, typed)
        for (const fault of judge(page, after, press, typed)) note(fault)
        if (forbidden.splice(0).length > 0) note(`its reader may not use it: ${readOutcome(after)}`)
        if (process.env.WALK)
          console.log(
            kind,
            JSON.stringify(Object.values(typed)[0]),
            '→',
            after.url.pathname,
            after.status,
            after.isPosted ? 'posted' : '',
            readOutcome(after),
          )
      }
    }
  } finally {
    await demo.close()
  }
  return { faults: [...faults], pressed: [...pressed] }
}
