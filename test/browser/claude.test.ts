/** A newcomer's first run of Claude Code in demo mode, on a phone. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Browser } from 'playwright-core'
import * as assert from 'uvu/assert'
import { type Jarvis, startJarvis } from '../../jarvis.ts'
import { loadConfig } from '../../lib/base/config/config.ts'
import { silentLog as log } from '../../lib/base/log.ts'
import { paths } from '../../lib/base/urls.ts'
import { CHEAP } from '../support/auth-site.ts'
import { becomeAlice } from '../support/served-jarvis.ts'
import { browserSuite, openChromium, openPage } from './browser.ts'

const PHONE = { width: 360, height: 800 }
const phone = browserSuite<{ data: string; jarvis: Jarvis; browser: Browser }>('claude on a phone')

phone.before(async (t) => {
  t.data = mkdtempSync(join(tmpdir(), 'jarvis-claude-'))
  const env = { JARVIS_LAB: '1', JARVIS_DATA: t.data, JARVIS_HOST: '127.0.0.1', JARVIS_PORT: '0' }
  const config = loadConfig({ root: join(import.meta.dirname, '../..'), env })
  t.jarvis = await startJarvis({ passwordCost: CHEAP, config, log, version: '0.1.0' })
  t.browser = await openChromium()
})
phone.after(async ({ browser, jarvis, data }) => {
  await browser.close()
  await jarvis.stop()
  rmSync(data, { recursive: true, force: true })
})

phone(
  'dispatch, question, allow, refuse with Enter, done, diff, commit',
  async ({ browser, jarvis }) => {
    const { url, welcomeCode } = jarvis
    const context = await browser.newContext({ viewport: PHONE, hasTouch: true })
    await context.addCookies([
      { name: 'jv_session', value: await becomeAlice(url, welcomeCode!), url },
    ])
    const { page, said } = await openPage(await context.newPage(), jarvis, paths.claude())
    const press = (name: string) => page.getByRole('button', { name, exact: true }).tap()
    const follow = (name: string) => page.getByRole('link', { name, exact: true }).tap()

    await page.goto(url + paths.claudeLogin())
    await page.getByRole('link', { name: 'Open environments' }).waitFor()
    await page.goBack()
    await press('Create claude-dev')
    await page.getByRole('button', { name: 'Open a terminal' }).waitFor()
    await follow('Limits, model and mode')
    await follow('thumbnails')
    await page.waitForURL(/saved=/)
    await press('Start')
    await page.waitForURL(/claude\/(runs\/)?1/)
    await page.goto(url + paths.hud())
    await page.locator('#workspaces-claude').getByText('needs you').waitFor()
    await page.locator('#workspaces-claude').getByText('API key, relayed by Jarvis').waitFor()
    await page.locator('#workspaces-environments').getByRole('link', { name: 'claude-dev' }).tap()
    await page.waitForURL(url + paths.environment('claude-dev'))
    await page.getByText('Claude wants to run a command').waitFor()
    await press('Allow')
    await page.getByText('Claude wants to edit a file').waitFor()
    await page.getByLabel('Or deny, and tell Claude').fill('Leave the page alone.')
    await page.keyboard.press('Enter')
    await page.getByText('refused by alice').waitFor()
    await page.getByLabel('Tell Claude what to do next').waitFor()
    assert.is(await page.locator('.claude-cost strong').textContent(), '$0.08')

    await follow('Comment, commit, push or discard')
    await page.waitForURL(/changes/)
    const lines = page.locator('.diff .lines').first()
    assert.is(await lines.evaluate((e) => e.scrollWidth - e.clientWidth), 0, 'long lines wrap')
    await follow('Side by side')
    await page.locator('.cm-merge-b .cm-lineWrapping').waitFor()
    await page.locator('.cm-merge-b .cm-lineNumbers').getByText('10').last().click()
    assert.is(await page.getByLabel('Comment on this file').inputValue(), 'New line 10: ')
    await press('Commit to branch')
    await page.getByText('Committed on jarvis/run-1. Nothing was pushed.').waitFor()
    await page.goto(url + paths.claude({ state: 'done', days: 1 }))
    assert.is(await page.locator('#runs tbody tr').count(), 1)
    assert.equal(said, [])
  },
)

phone.run()
