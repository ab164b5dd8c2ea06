/** The full screen in a browser, with clusters of every size. SHOTS names a folder for its screenshots. */
import { html } from 'hono/html'
import * as assert from 'uvu/assert'
import { writeBriefing } from '../../../views/jarvis/briefing.ts'
import { drawRing } from '../../../views/jarvis/ring.ts'
import { jarvisScreen } from '../../../views/jarvis/screen.ts'
import { browserSuite, openChromium } from '../../browser/browser.ts'
import { document, openStage } from '../page-server.ts'
import { buildScene, SIZES } from './rings.ts'

const sizes = Object.entries(SIZES)
const MODES = ['calm', 'hud', 'hud', 'contrast', 'hud']

const draw = (path) => {
  const index = Number(path.slice(1))
  const [snapshot, extra] = buildScene(sizes[index][1])
  const briefing = writeBriefing(snapshot, extra, { lookedAt: 0 }, true)
  const screen = jarvisScreen(drawRing(snapshot, extra, 'screen').html, {
    ...extra,
    briefing,
    mayAct: true,
  })
  const body = html`<link rel="stylesheet" href="/static/jarvis.css">${screen}`
  return `${document({ title: 'Jarvis', body, mode: MODES[index], now: extra.now })}`
}

const test = browserSuite('the full screen')
test.before(async (t) => {
  t.stage = await openStage(draw)
  t.browser = await openChromium()
  t.page = await t.browser.newPage({ viewport: { width: 1024, height: 720 } })
})
test.after(async (t) => {
  await t.browser.close()
  await t.stage.close()
})

for (const [index, [title, { down = [] }]] of sizes.entries())
  test(`with ${title}, each cause is named, and no name is cut off or covered`, async ({
    page,
    stage,
  }) => {
    await page.goto(`${stage.url}/${index}`)
    await page.evaluate('document.fonts.ready')
    if (process.env.SHOTS) await page.screenshot({ path: `${process.env.SHOTS}/ring-${index}.png` })
    assert.is(await page.locator('.service[data-is=cause] text').count(), down.length)
    const names =
      await page.evaluate(`[...document.querySelectorAll('.service text')].map((text) => {
      const { x, width } = text.getBBox()
      return { left: x, right: x + width, y: Number(text.getAttribute('y')), text: text.textContent }
    })`)
    for (const one of names) {
      assert.ok(one.left >= -400 && one.right <= 400 && Math.abs(one.y) < 300, one.text)
      const covering = names.filter(
        ({ left, right, y }) => left < one.right && right > one.left && Math.abs(y - one.y) < 17,
      )
      assert.equal(covering, [one])
    }
    assert.ok(await page.evaluate('document.documentElement.scrollHeight <= innerHeight'))
    assert.is(await page.evaluate('document.getAnimations().length'), 0)
  })

test('the keyboard reaches each segment, which tells its name and state', async ({
  page,
  stage,
}) => {
  await page.goto(`${stage.url}/0`)
  await page.keyboard.press('Tab')
  await page.keyboard.press('Tab')
  assert.is(
    await page
      .getByRole('link', { name: 'jellyfin: up' })
      .and(page.locator(':focus'))
      .getAttribute('href'),
    '/guests/100',
  )
})

test('the ring moves while Jarvis speaks, unless the reader wants no motion', async ({ page }) => {
  await page.evaluate(`document.documentElement.toggleAttribute('data-voice')`)
  assert.is(await page.evaluate('document.getAnimations().length'), 1)
  await page.emulateMedia({ reducedMotion: 'reduce' })
  assert.is(await page.evaluate('document.getAnimations().length'), 0)
})

test.run()
