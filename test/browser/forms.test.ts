/** What a browser adds to the answer of a form: the reason in view, the warning, the question, and one request for two clicks. */
import * as assert from 'uvu/assert'
import { paths } from '../../lib/base/urls.ts'
import { alice } from '../support/cast.ts'
import { holds, isLive, send, sitDown } from './browser.ts'
import { pagesSuite } from './pages-suite.ts'

const forms = pagesSuite('forms')
const PHONE = { viewport: { width: 360, height: 640 } }

/** Nothing lies over the reason, such as the bar at the foot of a phone. */
const REASON_IS_SEEN = `(() => {
  const reason = document.querySelector('.refusal')
  const { left, top, bottom } = reason.getBoundingClientRect()
  return [top + 2, bottom - 2].every((y) => reason.contains(document.elementFromPoint(left + 30, y)))
})()`

for (const javaScriptEnabled of [true, false])
  forms(
    `a reason far down a phone's page is in view, ${javaScriptEnabled ? 'with' : 'without'} scripts`,
    async (t) => {
      const { page } = await sitDown(t.browser, t.jarvis, `${paths.alerts()}?reload=off`, {
        ...PHONE,
        javaScriptEnabled,
      })
      await page.click('#new-webhook > summary')
      await page.fill('#new-webhook-secret', 'no address')
      await page.fill('#new-webhook-password', alice.password)
      await send(page, '#new-webhook .btn.primary')
      await page.locator('#new-webhook-secret:focus').waitFor()
      await holds(page, REASON_IS_SEEN)
      assert.is(await page.inputValue('#new-webhook-secret'), 'no address')
    },
  )

forms('a success leaves the page where it was', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis, paths.alerts(), PHONE)
  await page.fill('#quiet-from', '22:00')
  await page.fill('#quiet-until', '7:00')
  await send(page, '.quiet-hours .btn')
  await page.getByText('The quiet hours are changed.').first().waitFor()
  await holds(page, 'scrollY > 200')
})

forms('a filter or a preview keeps the ticks of the other forms', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis, paths.guest(302))
  const box = page.locator('main form[method="post"] [type="checkbox"]').first()
  const isTicked = await box.evaluate((one) => {
    one.checked = !one.checked
    return one.checked
  })
  const loaded = page.waitForEvent('load')
  await page.evaluate(`document.body.appendChild(document.createElement('form')).requestSubmit()`)
  await loaded
  assert.is(await box.isChecked(), isTicked)
})

forms('leaving unsaved text warns', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis, paths.environmentFile('scratch'))
  await page.locator('.cm-content').click()
  await page.keyboard.type('# mine')
  const asked = page
    .waitForEvent('dialog')
    .then((dialog) => dialog.dismiss().then(() => dialog.type()))
  await page.click('.bar a[href="/apps"]', { noWaitAfter: true })
  assert.is(await asked, 'beforeunload')
  assert.match(await page.inputValue('#text'), '# mine')
})

forms('the button of another form warns of unsaved text too', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis, paths.alerts())
  await page.click('#new-webhook > summary')
  await page.click('#new-webhook-name')
  await page.keyboard.type('mine')
  const asked = page
    .waitForEvent('dialog')
    .then((dialog) => dialog.dismiss().then(() => dialog.type()))
  await page.click('.quiet-hours .btn', { noWaitAfter: true })
  assert.is(await asked, 'beforeunload')
  assert.match(await page.inputValue('#new-webhook-name'), 'mine')
})

forms('two clicks make one token, and revoking it asks', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis, paths.users())
  let requests = 0
  page.on('request', (request) => (requests += Number(request.method() === 'POST')))
  await page.fill('#token-name', 'twice')
  await page.evaluate(
    `{ const button = document.querySelector('.new-token .btn'); button.click(); button.click() }`,
  )
  await page.getByText('it is shown only once').waitFor()
  await page.reload()
  await page.getByLabel('Revoke twice').click()
  await page.getByText('Revoke twice?').waitFor()
  assert.is(requests, 1)
  await send(page, '.confirm:popover-open .danger')
  await page.locator('.toast', { hasText: 'The token is revoked.' }).waitFor()
})

forms('a button in a row says so when the browser is offline', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis, paths.guests())
  await isLive(page)
  await page.context().setOffline(true)
  await page.locator('form[action="/guests/100/start"] button').first().dispatchEvent('click')
  await page.locator('.toast', { hasText: 'Jarvis does not answer.' }).waitFor()
  await page.context().setOffline(false)
})

forms(
  'input outlasts the end of its login, and is saved only by a press after the next',
  async (t) => {
    const { page } = await sitDown(t.browser, t.jarvis, paths.alerts())
    await isLive(page)
    await page.fill('#quiet-from', '21:15')
    await page.fill('#quiet-until', '6:45')
    const { name, value } = t.jarvis.cookie
    const headers = { cookie: `${name}=${value}`, origin: t.jarvis.url }
    await fetch(t.jarvis.url + paths.logout(), { method: 'POST', headers, redirect: 'manual' })
    await page.getByText('your input is still here').waitFor()
    await send(page, '.quiet-hours .btn')
    await page.fill('#password', alice.password)
    await send(page, '.credentials .btn.primary')
    await page.getByText('so nothing was sent').waitFor()
    await isLive(page)
    assert.is(await page.inputValue('#quiet-from'), '21:15')
    await send(page, '.quiet-hours .btn')
    await page.getByText('The quiet hours are changed.').first().waitFor()
    t.jarvis.cookie = await t.jarvis.logIn()
  },
)

forms.run()
