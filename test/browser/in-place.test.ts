/** The question, the steps, the result and the next button appear over the page of the click. */

import * as assert from 'uvu/assert'
import { writeFile } from '../../lab/world/files.ts'
import { minutes } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { type CheckedDemo, openCheckedDemo } from '../support/checked-demo.ts'
import { violations } from './accessibility.ts'
import { browserSuite } from './browser.ts'
import { type Owner, openOwner } from './faults-owner.ts'

const test = browserSuite<{ owner: Owner; demo: CheckedDemo }>('work in the place of its click')
test.before(async (t) => {
  t.owner = await openOwner()
  t.demo = await openCheckedDemo({ hasFiles: true })
  await t.owner.use(() =>
    t.owner.context.addCookies([{ name: 'jv_session', value: t.demo.session(), url: t.demo.url }]),
  )
})
test.after(async (t) => {
  await t.owner.close()
  await t.demo.close()
})

const breakGuest = async (demo: CheckedDemo, fault: string, vmid: string): Promise<number> => {
  const find = () => demo.incidents.problemsOf(`guest/${vmid}`).find(({ outage }) => outage)
  demo.scenarios.on(fault, vmid)
  await demo.pass(minutes(9), () => find()?.step?.button && demo.runbooks.jobOf(find().incident))
  return find().incident
}

test('on the dashboard of a phone, a failed repair leads to the next one, which can be stopped', async ({
  owner,
  demo,
}) => {
  const incident = await breakGuest(demo, 'service-corrupt', '302')
  const page = await owner.use(() => owner.context.newPage())
  const focused = () => page.evaluate('document.activeElement.textContent')
  await owner.use(async () => {
    await page.setViewportSize({ width: 360, height: 740 })
    await page.goto(demo.url)
    await page.evaluate('window.stayed = true')
    await page.press(`[action^="/incidents/${incident}/repair"] button:visible`, 'Enter')
    await page.waitForSelector('.asked .question')
  })
  const { id: job } = demo.runbooks.jobOf(incident)
  const approval = demo.runbooks.approvalOf(incident)
  await demo.pass(minutes(3))
  assert.not(demo.received.some(({ url }) => url?.endsWith(paths.approval(approval))))
  await owner.use(async () => {
    assert.is(await page.locator('.waiting, .foot [data-event="waits"]:visible').count(), 0)
    assert.is(await focused(), 'Cancel')
    await page.press('#approval-verb', 'Enter')
    await page.waitForSelector('#progress[data-is=working]')
    assert.is(await focused(), 'Close and let it run')
  })
  await demo.pass(minutes(15), () =>
    demo.runbooks.reviewStep(incident)?.button?.text.startsWith('Restore'),
  )
  await owner.use(async () => {
    const next = page.locator('#progress[data-is=failed] .next button:has-text("Restore")')
    await next.waitFor()
    assert.is(await focused(), 'Close')
    assert.equal(await violations(page, undefined, '.asked'), [])
    for (const path of [paths.job(job), paths.approval(approval)]) {
      const text = await (await page.request.get(demo.url + path)).text()
      assert.match(text, `href="${paths.incident(incident)}"`)
      assert.not.match(text, 'Try again')
    }
    await next.click()
    await page.fill('#approval-typed', '302')
    await page.click('#approval-verb')
    await page.click('.asked >> text=Stop this job')
    await page.waitForSelector('#progress[data-is=off]')
    assert.is(await page.evaluate('window.stayed'), true)
    await page.close()
  })
})

test('an edit keeps its text through Cancel and through a failure, and its job outlives the dialog', async ({
  owner,
  demo,
}) => {
  await breakGuest(demo, 'config-typo', '303')
  const page = await owner.use(() => owner.context.newPage())
  const edit = () => demo.jobs.list({ kind: 'change-revert', limit: 1 })[0]
  await owner.use(async () => {
    await page.goto(
      demo.url + paths.fileEditor('303', { path: '/etc/homeassistant/configuration.yaml' }),
    )
    const text = (await page.inputValue('#replacement')).replace('timeuot', 'patience')
    await page.fill('#replacement', text)
    await page.click('text=Review the edit')
    await Promise.all([page.waitForResponse(/\/deny$/), page.click('.asked .refuse')])
    assert.not(demo.safety.approvals.waiting().some(({ tool }) => tool === 'guest_file_edit'))
    await page.keyboard.press('Enter')
    await page.click('#approval-verb')
    await page.waitForSelector('#progress')
    await page.evaluate(`document.getElementById('errors').remove()`)
    await page.keyboard.press('Escape')
    await page.waitForSelector('#errors')
    assert.is(await page.inputValue('#replacement'), text)
  })
  await demo.pass(minutes(10), () => edit().state !== 'running')
  assert.is(edit().code, 'persists')
})

test('a revert beside its faulty line needs no confirmation, and then offers Undo and the reverted version', async ({
  owner,
  demo,
}) => {
  const path = '/etc/homeassistant/configuration.yaml'
  const guest = demo.world.guest(303)
  writeFile(guest, path, `${guest.data.files[path].text}keep_days: 3\n`, demo.world.now())
  const find = () => demo.incidents.problemsOf('guest/303').find(({ outage }) => outage)
  await demo.pass(minutes(9), () => find().step?.button?.text.includes('passage'))
  const page = await owner.use(() => owner.context.newPage())
  await owner.use(async () => {
    await page.goto(demo.url + paths.incident(find().incident))
    await page.setViewportSize({ width: 360, height: 640 })
    const button = page.locator('button:has-text("Revert the faulty passage")')
    const { y, height } = await button.boundingBox()
    assert.ok(y + height < 580, 'The button is above the bar at the bottom.')
    assert.match(await page.innerText('.evidence .broken'), 'timeuot: 30')
    await button.click()
    await page.waitForSelector('#progress[data-is=working]')
  })
  await demo.pass(minutes(10), () => demo.jobs.open().length === 0)
  await owner.use(async () => {
    await page.waitForSelector('#progress[data-is=proven]')
    assert.is(await page.innerText('#progress [role=status]'), 'Home Assistant is back.')
    assert.not(await page.isVisible('#progress .job-steps'))
    const editor = await page.getAttribute('#progress a:has-text("Open my version")', 'href')
    await page.click('#progress button:has-text("Undo")')
    await page.waitForSelector('.asked >> text=it will probably fail again')
    await Promise.all([page.waitForResponse(/\/deny$/), page.click('.asked .refuse')])
    await page.goto(demo.url + editor)
    assert.match(await page.inputValue('#replacement'), 'timeuot: 30\nkeep_days: 3')
    await page.close()
  })
})

for (const path of [paths.backups(), paths.updates()])
  test(`a schedule that is saved on ${path} appears without a reload`, async ({ owner, demo }) => {
    const page = await owner.use(() => owner.context.newPage())
    await owner.use(async () => {
      await page.goto(demo.url + path)
      await page.click('.schedule-line summary:has-text("on a schedule.")')
      await page.click('.schedule-line .btn.primary')
      await page.click('#approval-verb')
      await page.waitForSelector('#progress[data-is=proven]')
      await page.keyboard.press('Escape')
      await page.waitForSelector('.schedule-line summary:has-text("Every")')
      await page.waitForSelector('.schedule-line button:has-text("End the schedule")')
      await page.close()
    })
  })

test.run()
