/** What a check sends may be a key. It reaches its service and the admin's form, and nothing else. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../lib/base/clock.ts'
import { backup } from '../../../lib/base/db/backup.ts'
import { openDb } from '../../../lib/base/db/db.ts'
import { createChecks } from '../../../lib/cluster/checks/checks.ts'
import { runCheck } from '../../../lib/cluster/checks/run/run.ts'
import { withFolder } from '../../cli/driver.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'
import { listInvalid } from '../../support/visitor.ts'

const test = suite('secrets of checks')
const got = []
const server = createServer(async (request, response) => {
  const { url, method, headers } = request
  got.push([method, url, headers['x-key'], headers.authorization, await text(request)])
  response.writeHead(500).end()
})
let jarvis: TestJarvis
let form: Record<string, string>

test.before(async () => {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  const place = `127.0.0.1:${server.address().port}`
  jarvis = await openTestJarvis({ probes: 'all' })
  form = {
    name: 'api',
    type: 'http',
    target: `http://${place}/up?k=plum1`,
    headers: 'X-Key: plum2: a\r\n\r\nX-Id:7',
    login: 'ada:plum3',
    body: '{"k":\r\n"plum4"}',
  }
  for (const one of [
    form,
    { name: 'redis', type: 'tcp', target: `redis://${place}/0?k=plum5` },
    { name: 'tls', type: 'certificate', target: `https://${place}/status?k=plum6` },
    { name: 'job', type: 'push', period: '1 day' },
  ])
    assert.is((await jarvis.post('/services', { as: 'alice', form: one })).status, 303)
})
test.after(async () => {
  server.close()
  await jarvis.close()
})

const read = async (path, as, accept = 'text/html') => (await jarvis.get(path, as, accept)).text()

test('the service gets them, and the form of an admin shows them again', async () => {
  const login = `Basic ${Buffer.from('ada:plum3').toString('base64')}`
  assert.equal(got[0], ['POST', '/up?k=plum1', 'plum2: a', login, '{"k":\n"plum4"}'])
  assert.match(await read('/checks/api', 'alice'), '>X-Key: plum2: a\nX-Id: 7</textarea>')
})

test('a wrong header is refused with the advanced fields open', async () => {
  for (const headers of ['plum7', 'X Key: plum7', 'X-Key: plum7€']) {
    const page = await jarvis.visit().post('/checks/api', '/checks/api', { ...form, headers })
    assert.equal(listInvalid(page), ['headers'])
    assert.match(page.html, '<details open=""><summary>Advanced')
  }
})

test('no page of a viewer, incident or audit row has them', async () => {
  const { checks } = jarvis.services
  await until(async () => {
    await checks.runNow('api')
    return checks.find('api').status === 'down'
  })
  const pages = ['/', '/services', '/incidents', '/events', '/wall/checks']
  const texts = [JSON.stringify(jarvis.audit()), await read('/metrics', 'view', 'text/plain')]
  for (const path of [...pages, ...['api', 'redis', 'tls', 'job'].map((name) => `/checks/${name}`)])
    for (const accept of ['text/html', 'text/plain', 'application/json'])
      texts.push(await read(path, 'operate', accept))
  assert.match(texts.join(), 'HTTP 500')
  assert.not.match(texts.join(), new RegExp(`plum|${checks.tokenOf('job')}`))
})

test('after a backup without them, a push URL works on, and the check asks for its secrets', () =>
  withFolder(async (folder) => {
    const token = jarvis.services.checks.tokenOf('job')
    const file = join(folder, 'backup.db')
    await backup(join(jarvis.services.config.data, 'jarvis.db'), file)
    assert.not.match(readFileSync(file, 'latin1'), new RegExp(`plum|${token}`))
    const db = await openDb(file)
    const nothing = () => undefined
    const restored = createChecks({
      db,
      clock: systemClock,
      log: console,
      configured: [],
      run: (check) => runCheck(check, systemClock),
      guestOf: () => ({}),
      onDown: nothing,
      onBack: nothing,
      onNew: nothing,
      onChange: nothing,
    })
    await Promise.all(['api', 'redis'].map(restored.runNow))
    const isAccepted = restored.push(token, 'success')
    const [api, redis] = ['api', 'redis'].map(restored.find)
    restored.close()
    db.close()
    assert.equal([isAccepted, api.status, redis.status], [true, 'pending', 'up'])
    assert.match(api.last.advice, 'Enter its query')
  }))

test.run()
