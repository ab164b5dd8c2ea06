/** The memory in a real browser, without JavaScript. */
import type { Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { paths } from '../../lib/base/urls.ts'
import { sitDown } from './browser.ts'
import { pagesSuite } from './pages-suite.ts'

const memory = pagesSuite('memory in a browser')

const tell = async (
  page: Page,
  what: { tier?: string; text: string; about?: string; key?: string },
) => {
  await page.selectOption('#tell-tier', what.tier ?? 'fact')
  await page.fill('#tell-text', what.text)
  await page.fill('#tell-about', what.about ?? '')
  await page.fill('#tell-key', what.key ?? '')
  await page.click('text="Remember"')
}

memory(
  'without JavaScript an entry can be added, corrected, searched, forgotten and restored',
  async (t) => {
    const { page } = await sitDown(t.browser, t.jarvis, paths.memory(), {
      javaScriptEnabled: false,
    })
    assert.match(await page.locator('#memory').innerText(), 'No entries.')
    await tell(page, { text: 'The <b>plum</b> tree is in the yard.', about: 'a garden' })
    assert.match(await page.locator('#tell').innerText(), 'Expected a subject')
    assert.is(await page.inputValue('#tell-text'), 'The <b>plum</b> tree is in the yard.')
    await page.fill('#tell-about', 'garden')
    await page.fill('#tell-key', 'tree')
    await page.click('text="Remember"')
    await tell(page, { text: 'The plum tree was felled.', about: 'garden', key: 'tree' })
    await tell(page, { tier: 'preference', text: 'Call me captain.' })
    await page.click('text="The plum tree was felled."')
    assert.match(await page.locator('#before').innerText(), 'The <b>plum</b> tree is in the yard.')
    await page.fill('#edit-text', 'The plum tree was felled in autumn.')
    await page.click('text="Save"')
    await page.click('text="Pin"')
    await page.fill('#filter-q', 'plums')
    await page.click('text="Show"')
    assert.match(
      await page.locator('#found').innerText(),
      /pinned\s+The plum tree was felled in autumn/,
    )
    await page.click('text="Forget"')
    assert.is(await page.locator('#memory-fact').count(), 0)
    await page.click('text="Restore"')
    assert.match(await page.locator('#memory-fact').innerText(), 'felled in autumn')
  },
)

memory.run()
