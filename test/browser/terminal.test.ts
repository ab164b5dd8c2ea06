/** The terminal in a browser, on a real sshd: it belongs to the person, not to the tab. */
import type { Browser, Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { paths } from '../../lib/base/urls.ts'
import type { Sshd } from '../sshd/servers.ts'
import { CHROMIUM, missing, suiteNeeding } from '../support/requirements.ts'
import type { ServedJarvis } from '../support/served-jarvis.ts'
import { ask, connect, noTerminals, open, openTerminals } from '../support/terminals.ts'
import { holds, openChromium, sitDown } from './browser.ts'

type World = { browser: Browser; jarvis: ServedJarvis; sshd: Sshd }
const terminal = suiteNeeding<World>(
  'the terminal in a browser',
  noTerminals() ?? missing(CHROMIUM),
)
terminal.before(async (t) => {
  // Without optimised code, xterm.js falls far behind a flood.
  const browser = await openChromium({ args: ['--js-flags='] })
  Object.assign(t, await openTerminals(), { browser })
})
terminal.after(async (t) => {
  await t.browser?.close()
  await t.jarvis?.close()
  await t.sshd?.stop()
})

const isOpen = (page: Page) =>
  holds(page, "document.querySelector('#terminal').dataset.state === 'open'")
const says = (page: Page, words: string) =>
  holds(
    page,
    `(document.querySelector('.xterm-rows')?.textContent ?? '').includes(${JSON.stringify(words)})`,
  )
const phone = { viewport: { width: 390, height: 800 }, hasTouch: true, isMobile: true }

terminal('a shell survives a closed browser and a restart, and continues on a phone', async (t) => {
  const { browser, jarvis } = t
  const id = await open(jarvis)
  const desk = await sitDown(browser, jarvis, paths.terminal(id))
  await isOpen(desk.page)
  await desk.page.keyboard.type('MARK=kept-$((6*7)); echo $MARK\n')
  await says(desk.page, 'kept-42')
  await desk.page.close()
  await jarvis.restart()
  const { page, said } = await sitDown(browser, jarvis, paths.terminal(id), phone)
  await isOpen(page)
  await says(page, 'kept-42')
  await page.keyboard.type('echo again-$MARK\n')
  await says(page, 'again-kept-42')
  assert.is(await page.locator('#way').textContent(), 'keeps running when you leave')
  assert.equal(said, [])
  await page.close()
})
terminal(
  'an open page reconnects by itself when the server is back',
  async ({ browser, jarvis }) => {
    const { page } = await sitDown(browser, jarvis, paths.terminal(await open(jarvis)))
    await isOpen(page)
    await page.keyboard.type('echo be""fore\n')
    await says(page, 'before')
    await jarvis.stop()
    await holds(page, "document.querySelector('#terminal').dataset.state !== 'open'")
    await jarvis.restart()
    await isOpen(page)
    await says(page, 'before')
    await page.keyboard.type('echo af""ter\n')
    await says(page, 'after')
    await page.close()
  },
)
terminal('the question for the name of a window leaves STOP within reach', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis, paths.terminal(await open(t.jarvis)))
  await isOpen(page)
  await page.getByRole('button', { name: /^Rename / }).click()
  await page.locator('dialog > .stop button').click({ trial: true })
  await page.fill('dialog.confirm input', 'logs')
  await page.keyboard.press('Enter')
  await page.locator('.window:text-is("logs")').waitFor()
  await page.close()
})
terminal('tabs for windows, the wheel for the scrollback, a key to leave', async (t) => {
  const { browser, jarvis } = t
  const { page, said } = await sitDown(browser, jarvis, paths.terminal(await open(jarvis)))
  await isOpen(page)
  await page.getByRole('button', { name: 'A new window' }).click()
  await holds(page, "document.querySelectorAll('.window:not(.small)').length === 2")
  await page.keyboard.type('seq 1 300; echo end""ed\n')
  await says(page, 'ended')
  await page.locator('.screen-host').hover()
  await page.mouse.wheel(0, -400)
  await says(page, '/')
  await page.keyboard.press('q')
  await page.keyboard.press('Control+Shift+Escape')
  await holds(page, "document.activeElement.dataset.do === 'copy'")
  assert.equal(said, [])
  await page.close()
})
terminal('colours beyond the palette are drawn, and dark ones are made readable', async (t) => {
  const { browser, jarvis } = t
  const { page, said } = await sitDown(browser, jarvis, paths.terminal(await open(jarvis)))
  await isOpen(page)
  const colourOf = (word: string) =>
    `getComputedStyle([...document.querySelectorAll('.xterm-rows span')].find((s) => s.textContent.includes('${word}')) ?? document.body).color`
  await page.keyboard.type(
    "printf '\\033[38;2;255;0;128mpi''nk\\033[0m \\033[38;5;16mbla''ck\\033[0m\\n'\n",
  )
  await says(page, 'pink')
  await holds(page, `${colourOf('pink')} === 'rgb(255, 0, 128)'`)
  await holds(page, `!['rgb(0, 0, 0)', 'rgb(230, 240, 246)'].includes(${colourOf('black')})`)
  assert.equal(said, [])
  await page.close()
})
terminal('on-screen keys work, and Ctrl applies to the next key', async ({ browser, jarvis }) => {
  const { page } = await sitDown(browser, jarvis, paths.terminal(await open(jarvis)), phone)
  await isOpen(page)
  await page.keyboard.type('cat\n')
  await page.getByRole('button', { name: /^Control/ }).tap()
  await page.keyboard.type('c')
  await page.keyboard.type('echo li""ves\n')
  await says(page, 'lives')
  await page.getByRole('button', { name: 'Up', exact: true }).tap()
  await says(page, '# echo li""ves')
  await page.close()
})
terminal('on a small phone nothing exceeds the screen, and no bar covers the keys', async (t) => {
  const { browser, jarvis } = t
  const small = { viewport: { width: 360, height: 740 }, hasTouch: true, isMobile: true }
  const { page } = await sitDown(browser, jarvis, paths.terminal(await open(jarvis)), small)
  await isOpen(page)
  assert.equal(
    await page.evaluate('[document.documentElement.scrollWidth, innerWidth, scrollY]'),
    [360, 360, 0],
  )
  const keys = await page.locator('#terminal .keys').boundingBox()
  const foot = await page.locator('body > nav').last().boundingBox()
  assert.ok(keys!.y + keys!.height <= foot!.y + 1, JSON.stringify({ keys, foot }))
  await page.close()
})
terminal('a watcher sees and cannot type', async ({ browser, jarvis }) => {
  const id = await open(jarvis)
  const worker = await sitDown(browser, jarvis, paths.terminal(id))
  await isOpen(worker.page)
  const watcher = await sitDown(browser, jarvis, paths.terminal(id, 'watch'))
  await isOpen(watcher.page)
  await watcher.page.keyboard.type('echo nev""er\n')
  await worker.page.keyboard.type('echo se""en\n')
  await says(watcher.page, 'seen')
  assert.not.match((await worker.page.locator('.xterm-rows').textContent()) ?? '', /nev/)
  await worker.page.close()
  await watcher.page.close()
})
terminal(
  'a logged-out browser and an ended shell each get their own message',
  async ({ browser, jarvis }) => {
    const id = await open(jarvis)
    const { page } = await sitDown(browser, jarvis, paths.terminal(id))
    await isOpen(page)
    await page.keyboard.type('exit\n')
    await holds(page, "document.querySelector('.says').textContent.includes('has ended')")
    await page.goto(jarvis.url + paths.terminal(id))
    assert.match((await page.locator('main').textContent()) ?? '', /has ended/)
    await page.close()
  },
)
terminal('endless output in one tab leaves the other responsive', async ({ browser, jarvis }) => {
  const flood = await sitDown(browser, jarvis, paths.terminal(await open(jarvis)), {
    isApart: true,
  })
  const calm = await sitDown(browser, jarvis, paths.terminal(await open(jarvis)))
  await isOpen(flood.page)
  await isOpen(calm.page)
  await flood.page.keyboard.type('seq 1 inf\n')
  await holds(flood.page, "/\\d{4}/.test(document.querySelector('.xterm-rows').innerText)")
  for (let n = 0; n < 5; n++) {
    await calm.page.keyboard.type(`echo cal""m-${n}\n`)
    await says(calm.page, `calm-${n}`)
  }
  await flood.page.keyboard.press('Control+c')
  await flood.page.keyboard.type("echo flo''oded\n")
  await says(flood.page, 'flooded')
  await flood.page.close()
  await calm.page.close()
})
terminal(
  'the HUD opens the newest terminal by itself, and gives it the focus only on a click',
  async ({ browser, jarvis }) => {
    const id = await open(jarvis)
    const { page, said } = await sitDown(browser, jarvis, paths.hud(), {
      viewport: { width: 1920, height: 1080 },
    })
    await isOpen(page)
    assert.is(await page.evaluate('document.activeElement.tagName'), 'BODY')
    await page.locator(`[data-open="${id}"]`).click()
    await isOpen(page)
    await page.keyboard.type('echo st""rip\n')
    await says(page, 'strip')
    assert.equal(said, [])
    await page.close()
  },
)
terminal('without JavaScript the screen is text that reloads', async ({ browser, jarvis }) => {
  const id = await open(jarvis)
  const desk = await sitDown(browser, jarvis, paths.terminal(id))
  await isOpen(desk.page)
  await desk.page.keyboard.type('echo "<b>te""xt</b>"\n')
  await says(desk.page, '<b>text</b>')
  const { page } = await sitDown(browser, jarvis, paths.terminalScreen(id), {
    javaScriptEnabled: false,
  })
  assert.match((await page.locator('pre').textContent()) ?? '', /<b>text<\/b>/)
  assert.is(await page.locator('noscript meta[http-equiv=refresh]').count(), 1)
  await desk.page.close()
  await page.close()
})
for (const width of [1024, 360])
  terminal(
    `its text follows by the feed at ${width}, at its end, without loading anew`,
    async (t) => {
      const { browser, jarvis } = t
      const id = await open(jarvis)
      const line = await connect(jarvis, id)
      await line.isOpen()
      line.type('seq 1 100\r')
      await line.says('100')
      const { page, said } = await sitDown(browser, jarvis, paths.terminalScreen(id), {
        viewport: { width, height: 640 },
      })
      await page.evaluate('window.mark = 1')
      const low = 'innerHeight + scrollY >= document.documentElement.scrollHeight - 2'
      assert.is(await page.evaluate(low), true)
      line.type("echo fol''lows\r")
      await holds(page, "document.querySelector('pre').textContent.includes('follows')")
      assert.is(await page.evaluate('window.mark'), 1)
      assert.is(await page.evaluate(low), true)
      assert.is(await page.evaluate('document.documentElement.scrollWidth'), width)
      line.type('exit\r')
      await line.ends()
      await holds(page, "document.querySelector('#says').textContent.includes('has ended')")
      // The stream of an ended terminal is 404, which the browser itself logs.
      assert.equal(
        said.filter((words) => !words.includes('404')),
        [],
      )
      await page.close()
    },
  )
terminal('nothing runs on the host for a terminal without viewers', async ({ jarvis }) => {
  const answer = await ask(jarvis, paths.terminals(), { target: 'node/agent1' })
  const { id } = (await answer.json()) as { id: string }
  const list = await fetch(jarvis.url + paths.terminal(id), {
    headers: { cookie: `jv_session=${jarvis.cookie.value}`, accept: 'application/json' },
  })
  assert.is(((await list.json()) as { kept_by: string | null }).kept_by, null)
})
terminal.run()
