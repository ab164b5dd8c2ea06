/** Each kind of page follows the simulated cluster, cheaply, and without disturbing its reader. */
import type { Browser, Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { minutes, seconds } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { type CheckedDemo, openCheckedDemo } from '../support/checked-demo.ts'
import { crawlPages, type FoundPage, requestPage } from '../support/crawl.ts'
import { alice, settingsOf } from '../support/environments.ts'
import { scenario } from '../support/scenario.ts'
import { until } from '../support/until.ts'
import { browserSuite, isLive, listenTo, openChromium } from './browser.ts'

/** The guest that crashes, and its application. Of each kind, a page about them is chosen. */
const VICTIM = /303|home.{0,3}assistant/i
const FIRST_PORT = 20_000
/** All tabs share one process, which more of them would keep busy on a slow machine. */
const TABS_AT_ONCE = 11

/** A kind of page that is missing here has to follow. */
const STILL = {
  '/': 'the stream pushes its panels',
  '/jarvis': 'the stream pushes his ring',
  '/help': 'manual',
  '/help/:page': 'manual',
  '/environments/:name/file': 'editor',
  '/guests/:vmid/files/edit': 'editor',
  '/nodes/:node/files/edit': 'editor',
  '/guests/:vmid/console': 'console',
  '/apps/:id/log': 'its script adds the lines',
  '/guests/:vmid/log': 'each reading is audited',
  '/guests/:vmid/docker/log': 'each reading is audited',
  '/incidents/:id/log': 'each reading is audited',
  '/incidents/:id/space': 'each reading is audited',
  '/backup-files/:guest': 'each reading is audited',
}

type Context = { browser: Browser; demo: CheckedDemo; found: FoundPage[]; said: string[][] }
const pages = browserSuite<Context>('pages that follow')

const script = { kind: 'machine', name: 'script', scope: 'operate', from: 'test' } as const
const follows = ({ html }: FoundPage) => /<html[^>]* data-follows=/.test(html)

pages.before(async (t) => {
  const demo = await openCheckedDemo({ hasFiles: true, hasFaultPage: true })
  t.demo = demo
  t.said = []
  demo.scenarios.on('service-corrupt', '302')
  void demo.tools.call({ tool: 'guest_stop', args: { vmid: 300 }, caller: script })
  demo.environments.create(settingsOf('scratch'), alice)
  await demo.pass(minutes(3))
  const all = await crawlPages(
    demo,
    (url, _, visits) => visits < 2 || (!url.search && VICTIM.test(url.pathname)),
  )
  const rank = ({ url }: FoundPage) => Number(VICTIM.test(url.pathname)) - Number(url.search !== '')
  const ranked = all.toSorted((a, b) => rank(a) - rank(b))
  // Walls have no frame, and a script of their own for old browsers.
  const framed = ranked.filter(({ html }) => html.includes('id="feed"'))
  t.found = [...new Map(framed.map((page) => [page.kind, page])).values()]
})
pages.after.each(async ({ browser, said }) => {
  for (const context of browser?.contexts() ?? []) await context.close()
  said.length = 0
})
pages.after(async ({ browser, demo }) => {
  await browser?.close()
  await demo.close()
})

/**
 * A browser opens six connections to a port, and a session has four streams. So four tabs share a session,
 * and each gets a port that leads to the demo. Separate contexts would cost a process each.
 */
const openTabs = async (t: Context, addresses: string[]): Promise<Page[]> => {
  const args = [`--host-resolver-rules=MAP localhost 127.0.0.1:${new URL(t.demo.url).port}`]
  t.browser ??= await openChromium({ args })
  const context = await t.browser.newContext({ viewport: { width: 360, height: 400 } })
  const tabs: Page[] = []
  let value = ''
  for (const address of addresses) {
    if (tabs.length % 4 === 0) value = t.demo.session()
    const port = FIRST_PORT + tabs.length
    const page = await context.newPage()
    t.said.push(listenTo(page))
    await context.addCookies([{ name: `jv_session_${port}`, value, url: 'http://localhost' }])
    await page.goto(`http://localhost:${port}${address}`)
    tabs.push(page)
  }
  await Promise.all(tabs.map(isLive))
  return tabs
}

/** These two run in the page. Figures are left out, because they never stand still. */
const WORDS_OF = `(page) => {
  const main = page.getElementById('main').cloneNode(true)
  const ofScripts = 'noscript, time, [aria-live], [hx-get], .graph, #app-log-form, #app-log-body, #selection'
  for (const part of main.querySelectorAll(ofScripts)) part.remove()
  for (const part of main.querySelectorAll('*')) part.after(part.disabled ? ' (disabled) ' : ' ')
  return main.textContent.replace(/[<\\d][\\d.,:\\s]*((ms|s|min|h|d|[kKMGT]i?B|B)\\b)?/g, ' ').replace(/\\s+/g, ' ')
}`
const READ_BOTH = `fetch(location.href).then((answer) => answer.text()).then((html) =>
  [document, new DOMParser().parseFromString(html, 'text/html')].map(${WORDS_OF}))`

const readBoth = (page: Page) => page.evaluate<[string, string]>(READ_BOTH)

/** Returns the words on which the open page and a fresh load have come to agree. */
const agree = async (page: Page): Promise<string> => {
  let [open, fresh] = ['', '']
  const areEqual = async () => {
    ;[open, fresh] = await readBoth(page)
    return open === fresh
  }
  // The assertion below shows the difference.
  await until(areEqual).catch(() => {})
  const from = Math.max(0, [...`${open}$`].findIndex((letter, i) => letter !== fresh[i]) - 60)
  assert.ok(
    open === fresh,
    `${page.url()} shows\n${open.slice(from, from + 240)}\nand a fresh load\n${fresh.slice(from, from + 240)}`,
  )
  return open
}

pages('only a page with a reason is still', ({ found }) => {
  assert.ok(found.length >= 40, `the crawl has found ${found.length} kinds`)
  const odd = found.filter((page) => follows(page) === page.kind in STILL)
  assert.equal(
    odd.map(({ kind }) => kind),
    [],
  )
})

pages('a page that fetches itself again runs no command, and writes no audit row', async (t) => {
  const headers = { cookie: `jv_session=${t.demo.session()}`, 'x-refetch': '1' }
  const costly: string[] = []
  const readCosts = () => [t.demo.countCommands(), t.demo.auditLog.list({ limit: 1 })[0]?.id].join()
  const costsSomething = async (url: URL) => {
    const before = readCosts()
    await (await requestPage(t.demo, url, headers)).text()
    return readCosts() !== before
  }
  // The first time may fill a cache, and the second may meet a poll.
  for (const { url, kind } of t.found.filter(follows))
    if ((await costsSomething(url)) && (await costsSomething(url)) && (await costsSomething(url)))
      costly.push(kind)
  assert.equal(costly, [])
})

pages('after the cluster has changed, each kind of open page equals a fresh load', async (t) => {
  const { scenarios, stop } = t.demo
  const waiting = t.found.filter((page) => follows(page) || page.kind === '/')
  waiting.push({ kind: 'searched dashboard', url: new URL('/?q=home', t.demo.url), html: '' })
  const changed: string[] = []
  // No repair takes the change back before the pages are compared.
  stop.press({ by: 'the test' })
  for (let crashes = true; waiting.length > 0; crashes = !crashes) {
    const some = waiting.splice(0, TABS_AT_ONCE)
    const tabs = await openTabs(
      t,
      some.map(({ url }) => url.pathname + url.search),
    )
    const note = (tab: Page) => tab.evaluate(`window.before = (${WORDS_OF})(document)`)
    await Promise.all(tabs.map(note))
    if (crashes) scenarios.on('guest-crashed', '303')
    else scenarios.off('guest-crashed')
    await scenario.rush(seconds(75))
    for (const [i, tab] of tabs.entries()) {
      const [words, before] = [await agree(tab), await tab.evaluate('window.before')]
      assert.ok(before, `${tab.url()} was not reloaded`)
      if (words !== before) changed.push(some[i].kind)
    }
    // Not earlier: the dashboard leaves a cookie, which would replace the header of the other tabs.
    await tabs[0].context().close()
  }
  for (const kind of ['/guests/:vmid', '/checks/:name', '/apps/:id', '/activity'])
    assert.ok(changed.includes(kind), `the change has reached ${kind}`)
  assert.equal(t.said.flat(), [])
})

/** Changes the name of the guest 302, and waits until the page shows it. */
const rename = async ({ demo }: Context, page: Page, name: string): Promise<void> => {
  demo.world.guest(302).name = name
  await scenario.rush(seconds(15))
  await page.locator('h1', { hasText: name }).waitFor()
}

pages('an update leaves a form in use, an open fold and selected text alone', async (t) => {
  const [page] = await openTabs(t, [paths.guest(302)])
  const field = page.locator('form:has([name="digest"]) input[name="memory"]')
  const digest = page.locator('form:has([name="memory"]) [name="digest"]')
  await field.evaluate((input) => input.closest('details')?.setAttribute('open', ''))
  await field.fill('1234')
  const typedAgainst = await digest.inputValue()
  t.demo.world.guest(302).cores += 1
  await rename(t, page, 'first')
  assert.equal([await field.inputValue(), await digest.inputValue()], ['1234', typedAgainst])
  assert.ok(await field.evaluate((input) => input === document.activeElement))
  assert.ok(await field.isVisible())

  await field.evaluate((input) => {
    input.form.reset()
    input.blur()
    getSelection().selectAllChildren(document.querySelector('main h2'))
  })
  const selected = await page.evaluate('String(getSelection())')
  await rename(t, page, 'second')
  assert.is.not(await digest.inputValue(), typedAgainst, 'a form that is not in use catches up')
  assert.is(await page.evaluate('String(getSelection())'), selected)

  await field.evaluate(({ form }) => {
    form.toggleAttribute('data-refused')
    form.append('That is too much.')
  })
  await rename(t, page, 'third')
  assert.is(await page.locator('form[data-refused]', { hasText: 'too much' }).count(), 1)
})

pages('a hidden page is not fetched, and catches up when it is shown', async (t) => {
  const [hidden, shown] = await openTabs(t, [paths.guest(302), paths.guest(302)])
  const setHidden = (isHidden: boolean) =>
    hidden.evaluate(`{
      Object.defineProperty(document, 'hidden', { value: ${isHidden}, configurable: true })
      document.dispatchEvent(new Event('visibilitychange'))
    }`)
  await setHidden(true)
  await rename(t, shown, 'unseen')
  assert.not.match(await hidden.innerText('h1'), 'unseen')
  await setHidden(false)
  await hidden.locator('h1', { hasText: 'unseen' }).waitFor()
})

pages('the answer to a form is never replaced', async ({ demo }) => {
  const headers = { accept: 'text/html', cookie: `jv_session=${demo.session()}`, origin: demo.url }
  const body = new URLSearchParams({ name: 'shown once', scope: 'view', expires: '' })
  const html = await (
    await fetch(demo.url + paths.tokens(), { method: 'POST', headers, body })
  ).text()
  assert.match(html, /<html[^>]* data-posted/)
  assert.not.match(html, /data-follows|follow\.\w*\.?js/)
})

pages('the pages of a guest and of an environment that are gone say so', async (t) => {
  const { environments, world } = t.demo
  const [guest, environment] = await openTabs(t, [paths.guest(302), paths.environment('scratch')])
  await environment.getByText('Open a terminal').waitFor()
  world.guests.splice(world.guests.indexOf(world.guest(302)), 1)
  environments.forget(environments.named('scratch'))
  await scenario.rush(seconds(30))
  await guest.getByText('There is no guest').waitFor()
  await environment.getByText('There is no environment').waitFor()
  for (const page of [guest, environment]) assert.is(await page.locator('main form').count(), 0)
})

pages.run()
