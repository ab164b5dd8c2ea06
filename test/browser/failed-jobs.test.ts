/** A job that ends badly, in a browser: its one button is on the dashboard, its incident and its page. */
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { isRunning } from '../../lab/world/types.ts'
import { seconds } from '../../lib/base/clock.ts'
import { openDb } from '../../lib/base/db/db.ts'
import { createJobStore } from '../../lib/jobs/store.ts'
import { person } from '../support/actions.ts'
import { holds, isLive, NEXT_POLL, sitDown } from './browser.ts'
import { pagesSuite } from './pages-suite.ts'

const failed = pagesSuite('failed jobs in a browser')

const left = {
  text: '303 homeassistant is unchanged. It is shut down.',
  followUp: { text: 'Start it', tool: 'guest_start', args: { vmid: 303 } },
}

/** As after a crash right behind the end of the job: only its row tells of it. */
const storeFailure = async ({ data, lab, clock, stop, restart }) => {
  await stop()
  lab.world.become(lab.world.guest(303), 'stopped')
  const db = await openDb(join(data, 'jarvis.db'))
  const store = createJobStore(db)
  const fields = { kind: 'trial', target: 'guest/303', title: 'Restore over 303 homeassistant' }
  const steps = [{ name: 'Restore the backup' }]
  const { id } = store.insert({ ...fields, input: {}, by: person, steps }, clock.now())
  const text = `The storage local-lvm is full. ${left.text}`
  store.end(id, { state: 'failed', text, left, needsAttention: true }, clock.now())
  db.close()
  await clock.pass(NEXT_POLL)
  await restart()
  return id
}

failed('its button starts the guest that it left off', async ({ browser, jarvis }) => {
  const job = await storeFailure(jarvis)
  const button = `form[action="/jobs/${job}/follow-up"] button:visible`
  const { page, said } = await sitDown(browser, jarvis)
  await isLive(page)
  const incident = await page.getAttribute(
    'a[href^="/incidents/"]:has-text("Restore over")',
    'href',
  )
  for (const path of ['/', `/jobs/${job}`, incident]) {
    await page.goto(jarvis.url + path)
    assert.match(await page.locator(button).first().textContent(), 'Start it')
  }
  await page.click(button)
  await page.waitForSelector('dialog[open] #progress')
  await jarvis.clock.pass(seconds(45))
  await page.goto(jarvis.url + incident)
  await holds(page, `document.body.textContent.includes('resolved after ')`)
  assert.ok(isRunning(jarvis.lab.world.guest(303)))
  assert.equal(said, [])
})

failed.run()
