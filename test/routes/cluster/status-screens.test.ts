/** Status screens say what is so: beside a failing check, without JavaScript, and in a terminal. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { width } from '../../../lib/base/output/columns.ts'
import { openSite, type Site } from '../../support/site.ts'
import { eightHundred, hostileNames, oneNodeOff } from '../../support/snapshots.ts'

const test = suite<{ site: Site }>('status screens')
test.before.each(async (t) => {
  t.site = await openSite()
})
test.after.each((t) => t.site.close())

const read = async (site: Site, path: string, accept = 'text/html'): Promise<string> =>
  (await site.ask(path, { headers: { accept } })).text()

test('a guest whose check is down looks healthy nowhere, even without an incident', async ({
  site,
}) => {
  const check = { name: 'web', type: 'tcp', tcp: '127.0.0.1:1', guest: '303' }
  site.needs.checks.list = () => [{ check, status: 'down', since: site.clock.now() }]
  site.needs.checks.day = () => []
  site.needs.incidents.problems = () => []
  for (const path of ['/', '/guests'])
    assert.is(/id="guest-303".*?glyph g-(\w+)/s.exec(await read(site, path))[1], 'failed', path)
  for (const path of ['/', '/wall', '/wall/guests'])
    assert.match(await read(site, path, 'text/plain'), /■ +homeassistant/, path)
  assert.match(await read(site, '/guests/303'), 'a service is down')
  assert.match(await read(site, '/nodes/agent1'), /g-failed[^\n]*href="\/guests\/303"/)
})

test('without JavaScript a live page says its time, and reloads until it is paused', async ({
  site,
}) => {
  for (const path of ['/', '/incidents', '/guests?q=home']) {
    const page = await read(site, path)
    assert.match(page, 'as of </span>11:59')
    assert.not.match(page, '>live<')
    assert.match(page, `content="20; url=${path}"`)
    const pause = /href="([^"]+)">Pause to/.exec(page)[1].replace('&amp;', '&')
    const paused = await read(site, pause)
    assert.not.match(paused, /http-equiv="refresh"|reloading\.css/)
    assert.match(paused, `href="${path}">Resume`)
  }
  assert.not.match(await read(site, '/search'), 'http-equiv="refresh"')
})

test('the dashboard fits a terminal', async ({ site }) => {
  for (const snapshot of [oneNodeOff, hostileNames, eightHundred]) {
    site.world.snapshot = snapshot()
    const lines = (await read(site, '/', 'text/plain')).split('\n')
    assert.ok(lines.length <= 40)
    assert.equal(
      lines.filter((line) => width(line) > 80),
      [],
    )
  }
})

test('services, updates and guests answer to their names', async ({ site }) => {
  const text = (path: string) => read(site, path, 'text/plain')
  assert.is(await text('/f/updates'), await text('/updates'))
  assert.is(await text('/guests/HomeAssistant'), await text('/guests/303'))
  for (const guest of site.world.snapshot.guests) guest.name = 'twin'
  assert.match(await text('/guests/twin'), /Several guests.*303/s)
})

test.run()
