/** Forms whose answer comes in a dialog over their page. */
import * as assert from 'uvu/assert'
import { paths } from '../../lib/base/urls.ts'
import { holds, sitDown } from './browser.ts'
import { pagesSuite } from './pages-suite.ts'

const test = pagesSuite('forms with a dialog', { mayManage: true })

test('a setting that is applied with Enter can be changed again, and a wrong one has its label', async (t) => {
  const { access, tokens } = t.jarvis.lab
  access.grant({
    path: '/vms',
    type: 'token',
    ugid: tokens.manage.id,
    roleid: 'PVEVMAdmin',
    propagate: true,
  })
  await t.jarvis.restart()
  const { page } = await sitDown(t.browser, t.jarvis, paths.guest('300'))
  await page.click('#edit > summary')
  for (const memory of ['3072', '4096']) {
    await page.fill('#edit-memory', memory)
    await page.keyboard.press('Enter')
    await page.locator('.asked [data-is="proven"]').waitFor()
    await page.keyboard.press('Escape')
    await holds(page, `document.getElementById('edit-memory').defaultValue === '${memory}'`)
  }
  await page.fill('#edit-size', 'much')
  await page.keyboard.press('Enter')
  assert.match(await page.innerText('.asked [role="alert"]'), 'The entry “New disk size” is not')
})

test('a question follows its tick at once', async (t) => {
  const snapshot = { name: 'good', description: '', at: 0, vmstate: false }
  t.jarvis.lab.world.guest(303).snapshots.push(snapshot)
  const { page } = await sitDown(t.browser, t.jarvis, paths.guest('303'))
  await page.getByRole('button', { name: 'Roll back' }).first().click()
  const promise = page.locator('.asked').getByText('first backs the guest up')
  await promise.waitFor()
  await page.locator('#approval-option').uncheck()
  await promise.waitFor({ state: 'detached' })
  assert.not.ok(await page.locator('.asked #approval-option').isChecked())
})

test.run()
