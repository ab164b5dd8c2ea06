/** From the scan of the simulated cluster to context files, mail and advice. */
import * as fs from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type ControlSocket, listenControl } from '../../cli/control.ts'
import { allow } from '../support/actions.ts'
import { foundProject, scanOf } from '../support/found-projects.ts'
import { createLocalShell } from '../support/local-shell.ts'
import { openMailbox } from '../support/mailbox.ts'
import { scenario } from '../support/scenario.ts'
import { openTestJarvis, type TestJarvis } from '../support/test-jarvis.ts'
import { until } from '../support/until.ts'
import { run } from './driver.ts'

const shell = createLocalShell()
const path = join(fs.realpathSync(shell.home), 'PROJECT_REGISTRY.md')
const rule = {
  languages: [],
  markers: [],
  nameContains: [],
  belongsOn: ['nas'],
  reason: 'It has <ECC>.',
}
let jarvis: TestJarvis
let control: ControlSocket

const scan = (...flags: string[]) =>
  run(['projects', 'scan', ...flags], { env: { JARVIS_LAB: '1', JARVIS_DATA: shell.home } })

const test = suite('after a scan of projects')
test.before(async () => {
  jarvis = await openTestJarvis({
    probes: 'all',
    ssh: true,
    safety: { level: 5 },
    context: { contextFiles: [{ hosts: ['pve'], path }], placement: [rule] },
  })
  // Otherwise a later scan has news: which guests have no backup.
  await until(() => {
    void jarvis.cluster.refresh()
    return jarvis.cluster.snapshot().parts.backups.at !== undefined
  })
  // Simulated nodes have no disk, so commands for this file run in a real shell.
  const { ssh } = jarvis.services
  const { exec } = ssh
  ssh.exec = (...call) => (call[1].includes(path) ? shell.exec : exec)(...call)
  const data = join(shell.home, 'lab')
  fs.mkdirSync(data)
  control = await listenControl({ data, fetch: jarvis.app.fetch })
})
test.after(async () => {
  await control.close()
  await jarvis.close()
  shell.close()
})

test('the file is written, and a mail names the new projects', async () => {
  const { mails, settings, close } = await openMailbox()
  jarvis.alerts.setQuietHours(undefined)
  jarvis.alerts.add({ kind: 'mail', name: 'mail', settings, topics: ['projects'] }, 'alice')
  jarvis.alerts.start('http://localhost')
  const { code, out, err } = await scan()
  await until(() => mails.length > 0)
  await close()
  assert.is(code, 0, out + err)
  assert.match(out, `pve:${path} is up to date.`)
  assert.match(fs.readFileSync(path, 'utf8'), jarvis.services.projects.list()[0]!.path)
  assert.match(mails[0]!.subject!, /Projects: \d+ new/)
})

test('--generate-only asks nobody if nothing is due, and fails on an edited file', async () => {
  assert.is((await scan('--generate-only')).code, 0)
  fs.appendFileSync(path, 'My own line\n')
  assert.is((await scan('--generate-only')).code, 1)
  assert.is((await scan('--generate-only', '--scan-only')).code, 2)
})

test('the page shows advice with its reason, and the edited file', async () => {
  const page = await (await jarvis.get('/projects', 'alice', 'text/html')).text()
  assert.match(page, 'Belongs on nas: It has &lt;ECC&gt;.')
  assert.match(page, 'was edited by hand')
})

test('--scan-only writes nothing, and a tainted caller must ask', async () => {
  fs.rmSync(path)
  // A scan in the same millisecond would count the news of the first one as its own.
  await scenario.pass(1000)
  await scan('--scan-only')
  assert.is(jarvis.safety.approvals.waiting().length, 0)
  await scan()
  assert.equal(
    jarvis.safety.approvals.waiting().map(({ rule }) => rule),
    ['taint'],
  )
  assert.not.ok(fs.existsSync(path))
  assert.equal(jarvis.alerts.latest(10).slice(0, -1), [], 'no mail about scans without news')
})

test('an approval writes the file once, and the next change asks again', async () => {
  await allow(jarvis, jarvis.safety.approvals.waiting()[0]!.id)
  assert.ok(fs.existsSync(path))
  jarvis.services.projects.record(scanOf('pve'), [foundProject('wiki')])
  assert.match((await scan('--generate-only')).out, 'Review at')
  assert.is((await jarvis.post('/projects/context', { as: 'alice', form: {} })).status, 303)
  assert.match(fs.readFileSync(path, 'utf8'), '/opt/wiki')
})

test.run()
