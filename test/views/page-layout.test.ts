/** The rendered pages in a browser: they fit the window, in the chosen mode, with targets of full size. */
import type { Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { modes } from '../../views/components/navigation.ts'
import { drawn, drawnSuite, type Options, opened } from './drawn-pages.ts'
import { NOW } from './figures.ts'

const WIDTHS = [320, 360, 768, 1100, 1366, 1680, 1920]
const looks = drawnSuite('drawn pages in a browser')

looks('no page is wider than its window', async (t) => {
  const wide: string[] = []
  for (const name of Object.keys(drawn))
    await opened(t, `/${name}/hud`, {}, async (page) => {
      for (const width of WIDTHS) {
        await page.setViewportSize({ width, height: 900 })
        const needed = await page.evaluate<number>('document.documentElement.scrollWidth')
        if (needed > width) wide.push(`${name} at ${width} needs ${needed}`)
      }
    })
  assert.equal(wide, [])
})

looks('the HUD fits on one screen of 1920 × 1080, in each mode', async (t) => {
  for (const mode of modes)
    await opened(t, `/hud/${mode}`, { viewport: { width: 1920, height: 1080 } }, async (page) =>
      assert.is(await page.evaluate('document.documentElement.scrollHeight'), 1080, mode),
    )
})

looks('a device that requests contrast gets it, unless a mode was chosen', async (t) => {
  const ground = (page: Page) =>
    page.evaluate<string>("getComputedStyle(document.documentElement).getPropertyValue('--bg')")
  const asked: Options = { contrast: 'more' }
  await opened(t, '/hud/none', asked, async (page) => assert.is(await ground(page), '#000000'))
  await opened(t, '/hud/calm', asked, async (page) => assert.is(await ground(page), '#e9edef'))
  await opened(t, '/hud/none', {}, async (page) => assert.is(await ground(page), '#05090d'))
})

looks('forced colours of the system apply to the drawings too, in every mode', async (t) => {
  const same = `getComputedStyle(document.querySelector('.ring .figure')).fill ===
    getComputedStyle(document.querySelector('h1')).color`
  for (const mode of [...modes, 'none'])
    await opened(t, `/hud/${mode}`, { forcedColors: 'active' }, async (page) =>
      assert.ok(await page.evaluate(same), mode),
    )
})

looks('edges shrink, and a panel without updates says so by itself', async (t) => {
  await opened(t, '/hud/hud', { viewport: { width: 1920, height: 1080 } }, async (page) => {
    const edge = () => page.getAttribute('#panel-guests > .edge > .lit', 'x2')
    const after = async (ms: number) => {
      await page.clock.setFixedTime(NOW + ms)
      await page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")
      await page.evaluate('new Promise((done) => requestAnimationFrame(done))')
    }
    await after(1000)
    assert.is(await edge(), '100%')
    assert.is(await page.textContent('#panel-guests > header > .age'), '<\u20098\u2009s')
    await after(8000)
    assert.is(await edge(), '50%')
    assert.is(await page.textContent('#panel-guests > header > .age'), '10\u2009s')
    await after(30_000)
    assert.is(await page.getAttribute('#panel-guests', 'data-state'), 'stale')
    assert.is(await page.textContent('#panel-guests > header > .age'), 'stale, 32\u2009s')
  })
})

looks('the sign of a running action turns, except with reduced motion', async (t) => {
  const turned = async (reducedMotion: 'reduce' | 'no-preference') => {
    let quarter: string | null = null
    await opened(t, '/specimen/hud', { reducedMotion }, async (page) => {
      if (reducedMotion === 'reduce')
        assert.is(await page.evaluate('document.getAnimations().length'), 0)
      await page.clock.runFor(2600)
      quarter = await page.getAttribute('html', 'data-turn')
    })
    return quarter
  }
  assert.is(await turned('reduce'), null)
  assert.ok(await turned('no-preference'))
})

/** Controls that a pointer misses at the distance `reach` above or below their middle. */
const missed = (reach: number) => `[...document.querySelectorAll('a, button, input, summary')]
  .filter((e) => e.checkVisibility() && !e.disabled && !e.closest('p, .unseen, .skip, dl, .check'))
  .filter((e) => {
    e.scrollIntoView({ block: 'center' })
    const block = ${reach} > 20 && e.matches('th a') ? e.closest('tr') : e
    const { x, y, width, height } = block.getBoundingClientRect()
    return height > 1 && [-1, 1].some((way) => {
      const hit = document.elementFromPoint(x + width / 2, y + height / 2 + way * ${reach})
      return !hit || !(e === hit || e.contains(hit) || hit.contains(e) && hit.closest('tr'))
    })
  })
  .map((e) => e.className + ' ' + e.textContent.trim())`

looks('targets are at least 24 pixels high for a mouse, and 44 for a finger', async (t) => {
  const desk: Options = { viewport: { width: 1920, height: 1080 } }
  const phone: Options = { viewport: { width: 360, height: 800 }, hasTouch: true, isMobile: true }
  for (const path of ['/hud/hud', '/guest/hud', '/login/calm']) {
    await opened(t, path, desk, async (page) =>
      assert.equal(await page.evaluate(missed(11.5)), [], path),
    )
    await opened(t, path, phone, async (page) =>
      assert.equal(await page.evaluate(missed(21)), [], `${path} by finger`),
    )
  }
})

looks.run()
