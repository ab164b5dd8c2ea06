/** Values in forms, and names that only the running server can look up. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { nameWarnings, switchedOff } from '../../../../lib/assistant/runbooks/names.ts'
import { days } from '../../../../lib/base/clock.ts'
import { mistakeIn } from '../../../../lib/incidents/alerts/channels/registry.ts'
import { parseLifetime } from '../../../../lib/safety/accounts/parse-expiry.ts'
import { buildProtection } from '../../../../lib/safety/dependencies.ts'
import { connectionOf } from '../../../../routes/chat/model-form.ts'
import { dispatch } from '../../../../routes/claude/claude.ts'
import { checkBody } from '../../../../routes/http/validate.ts'
import { openTestJarvis, type TestJarvis } from '../../../support/test-jarvis.ts'

const forms = suite('values in forms, and names')
let jarvis: TestJarvis
forms.before(async () => {
  jarvis = await openTestJarvis()
})
forms.after(() => jarvis.close())

const send = async (path: string, form: Record<string, string>) => {
  const answer = await jarvis.post(path, {
    as: 'alice',
    form,
    headers: { accept: 'application/json' },
  })
  return { status: answer.status, body: await answer.json() }
}

forms('limits of a storage take percent and days', async () => {
  const object = 'storage/cluster-backup'
  await send('/incidents/limits', { object, storageWarn: '80%', fullInDays: '30 days' })
  const { storageWarn, fullInDays } = jarvis.incidents.thresholds.of(object)
  assert.equal([storageWarn, fullInDays], [0.8, 30])
  const { body } = await send('/incidents/limits', { object, storageWarn: 'much' })
  assert.is(body.error.message, 'storageWarn: expected 1 to 100 percent.')
})

forms('a new environment takes sizes and durations, and refuses an unclear number', async () => {
  const made = await send('/environments', {
    name: 'blog',
    memory: '1,5 GB',
    disk: '16G',
    lifetime: '30 days',
  })
  assert.is(made.body.text, 'lifetime: 30 days\nplatform:\n  memory: 1536\n  disk: 16\n')
  const { body } = await send('/environments', { name: 'shop', memory: '2,048' })
  assert.is(body.error.message, 'memory: 2,048 can mean 2048 or 2.048; write one of these.')
})

forms('budgets, lifetimes, mail addresses and the address of a model', () => {
  const budget = (budgetUsd: string) =>
    checkBody(dispatch.body(), { environment: 'a', prompt: 'b', budgetUsd }).budgetUsd
  assert.equal(['1,50', '$2', '0.125', ''].map(budget), [1.5, 2, 0.125, undefined])
  assert.throws(() => budget('1,000'), /can mean 1000 or 1;/)
  assert.is(parseLifetime('30 days'), days(30))
  assert.throws(() => parseLifetime('6m'), /not a valid lifetime/)
  const mail = { server: 'mail.home', from: 'Jarvis <j@example.org>', to: 'Anna <a@example.org>' }
  assert.is(mistakeIn('mail', mail), undefined)
  const { changes } = connectionOf({ preset: 'ollama', url: '192.168.1.60:8080' }, {})
  assert.is(changes['llm.local.url'], 'http://192.168.1.60:8080')
})

forms('the editor takes a file up to its limit, and names the limits', async () => {
  const check = (length: number) =>
    send('/environments/x/file/check', { text: `#${'ü'.repeat(length)}` })
  const largest = await check(199_999)
  assert.equal([largest.status, largest.body.problems], [200, []])
  assert.match(
    (await check(200_000)).body.error.message,
    'the limit for an environment file or runbook',
  )
  const { status, body } = await send('/incidents/limits', { object: 'x'.repeat(70_000) })
  assert.equal(
    [status, body.error.message],
    [413, 'That is too much: the limit for a form is 64 KiB.'],
  )
})

forms('a runbook finds its guest by name, and says when nothing is called so', async () => {
  mkdirSync(join(jarvis.folder, 'runbooks'))
  const write = (object: string) =>
    writeFileSync(
      join(jarvis.folder, 'runbooks/mine.yaml'),
      `title: Mine\nproblem: guest.stopped\nobject: ${object}\nsteps: [{ tool: guest_start, args: { vmid: 303 } }]`,
    )
  const chosen = (object: string) =>
    jarvis.runbooks.planFor({ kind: 'guest.stopped', object })?.runbook.name === 'mine'
  write('guest/HomeAssistant')
  assert.equal(['guest/303', 'guest/302'].map(chosen), [true, false])
  write('guest/homeasistant')
  assert.not.ok(chosen('guest/303'))
  const page = await (await jarvis.get('/runbooks/mine', 'view', 'text/plain')).text()
  assert.match(page, 'object: there is no guest homeasistant; did you mean homeassistant?')
})

forms('a mistyped name is told, and errs on the safe side', () => {
  const { config, cluster, sites } = jarvis.services
  const off = ['start-geust', 'gone-long-ago', 'wake-node']
  const roles = { ...config.safety.roles, backup: ['storage/cluster-bakup'], dns: ['guest/3020'] }
  const typed = {
    ...config,
    repairs: { ...config.repairs, off },
    safety: { roles },
    projects: { ...config.projects, hosts: { adgaurd: [] } },
  }
  assert.equal(nameWarnings(typed, [], sites), [
    'repairs.off: there is no runbook start-geust; did you mean start-guest? Until it is corrected, these are off: start-guest, start-guests.',
    'repairs.off: there is no runbook gone-long-ago. It switches nothing off.',
    'safety.roles.dns: there is no guest 3020',
    'safety.roles.backup: there is no storage cluster-bakup; did you mean cluster-backup?',
    'projects.hosts: there is no host adgaurd; did you mean adguard?',
  ])
  assert.equal(switchedOff(off, []), ['start-guest', 'start-guests', 'wake-node'])
  const protection = buildProtection(cluster.snapshot(), { roles, self: 'node/PVE' })!
  assert.ok(protection.of({ kind: 'storage', id: 'cluster-backup' })?.sources.includes('role'))
  assert.ok(protection.of({ kind: 'node', id: 'pve' })?.sources.includes('self'))
})

forms.run()
