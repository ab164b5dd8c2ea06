import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openTestJarvis, type TestJarvis } from '../support/test-jarvis.ts'

const page = suite<{ jarvis: TestJarvis }>('the page of updates')
page.before(async (t) => {
  t.jarvis = await openTestJarvis({ ssh: true })
  await t.jarvis.guestUpdates!.readDue(Infinity)
})
page.after((t) => t.jarvis.close())

page('lists what waits, and offers a viewer no form', async ({ jarvis }) => {
  const read = async (who: 'alice' | 'view', type: string) =>
    (await jarvis.get('/updates', who, type)).text()
  assert.match(await read('view', 'text/plain'), /303 homeassistant +3 /)
  assert.match(await read('alice', 'text/html'), 'action="/updates/guests"')
  assert.not.match(await read('view', 'text/html'), 'action="/updates/guests"')
  const [{ guests }] = JSON.parse(await read('view', 'application/json')).sites
  assert.is(guests.find(({ vmid }: { vmid: number }) => vmid === 302).waiting, 2)
})

page('several guests make one approval, and none make an error', async ({ jarvis }) => {
  const post = (vmid: number[]) =>
    jarvis.post('/updates/guests', { as: 'alice', json: { verb: 'update', vmid } })
  assert.match(await (await post([])).text(), 'Select at least one guest')
  assert.is((await post([302, 303])).status, 307)
  assert.is(jarvis.safety.approvals.waiting().length, 1)
})

page.run()
