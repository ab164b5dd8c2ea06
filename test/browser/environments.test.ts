import * as assert from 'uvu/assert'
import { paths } from '../../lib/base/urls.ts'
import { violations } from './accessibility.ts'
import { holds, sitDown } from './browser.ts'
import { pagesSuite } from './pages-suite.ts'

const environments = pagesSuite('environment editor')

environments(
  'a mistake stands under its line while one types, and one click mends it',
  async (t) => {
    const { page, said } = await sitDown(t.browser, t.jarvis, paths.environments())
    await page.fill('#new-name', 'blog')
    await page.selectOption('#new-extends', 'dev-web')
    await page.click('text="Create file"')
    const editor = page.locator('.cm-content')
    await editor.click()
    await page.keyboard.press('Control+End')
    await page.keyboard.insertText('platform:\n  memry: 1024')
    const note = page.locator('.mistake', { hasText: 'memry' })
    await note.first().waitFor()
    assert.match(
      await editor.innerText(),
      /memry: 1024\s+memry: unknown setting; did you mean memory/,
    )
    await holds(page, `document.querySelector('.panel.result')?.innerText.includes('Line 3')`)
    assert.equal(await violations(page), [])
    await page.click('text="Change it to memory"')
    await holds(page, `document.querySelector('.panel.result')?.innerText.includes('memory: 1024')`)
    await page.click('text="Save"')
    await page.locator('.toast.proven').waitFor()
    assert.is(await page.inputValue('#text'), 'extends: dev-web\nplatform:\n  memory: 1024\n')
    assert.equal(said, [])
  },
)

environments('Escape and Tab leave the editor', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis, paths.environmentFile('scratch'))
  await page.locator('.cm-content').click()
  await page.keyboard.press('Escape')
  await page.keyboard.press('Tab')
  await holds(page, `document.activeElement.textContent === 'Save'`)
})

environments('without JavaScript the same file is written in a text area', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis, paths.environmentFile('scratch'), {
    javaScriptEnabled: false,
  })
  await page.fill('#text', 'extends: base\nlifetme: 4h')
  await page.click('text="Check"')
  assert.match(await page.locator('.panel.result').innerText(), /Line 2 lifetme: unknown setting/)
  assert.is(await page.inputValue('#text'), 'extends: base\nlifetme: 4h')
  await page.fill('#text', 'extends: base\nlifetime: 4h')
  await page.click('text="Save"')
  assert.match(await page.locator('.toast.proven').innerText(), 'Saved')
})

environments.run()
