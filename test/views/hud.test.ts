/** The HUD in a browser: the overview is one screen, and tables and menus work by key and pointer. */
import type { Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { modes } from '../../views/components/navigation.ts'
import { violations } from '../browser/accessibility.ts'
import * as cast from '../support/snapshots.ts'
import { DESK, hudSuite, opened, scenes } from './hud-stage.ts'

const hud = hudSuite('HUD in a browser')

hud('the overview is one screen of 1920 × 1080, with 5 guests and with 60', async (t) => {
  const isOneScreen = async (page: Page) =>
    assert.is(await page.evaluate('document.documentElement.scrollHeight'), 1080)
  for (const mode of modes) await opened(t, cast.calmEvening(), mode, DESK, isOneScreen)
  await opened(t, scenes.large(), 'hud', DESK, isOneScreen)
})

hud('a menu opens by key, lists the actions, and closes on Escape', async (t) => {
  await opened(t, cast.calmEvening(), 'hud', DESK, async (page) => {
    const summary = page.locator('#guest-302 .menu summary')
    await summary.focus()
    await page.keyboard.press('Enter')
    assert.match((await page.locator('#guest-302 .menu ul').textContent()) ?? '', 'Shut down')
    // Only its row: an open menu covers what lies below it.
    assert.equal(await violations(page, undefined, '#guest-302'), [])
    await page.keyboard.press('Escape')
    assert.is(await page.locator('#guest-302 .menu ul').isVisible(), false)
    assert.is(await page.evaluate('document.activeElement.closest("tr").id'), 'guest-302')
  })
})

hud('an action that cannot run is shown with its reason', async (t) => {
  await opened(t, cast.noQuorum(), 'hud', DESK, async (page) => {
    const button = page.locator('#guest-302 td.acts button').first()
    assert.ok(await button.isDisabled())
    assert.match((await button.getAttribute('title')) ?? '', 'The cluster has no quorum.')
  })
})

hud.run()
