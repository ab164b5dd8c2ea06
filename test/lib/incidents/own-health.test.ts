/** What is wrong with Jarvis itself is a problem like any other. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createBreakers } from '../../../lib/assistant/llm/circuit-breaker.ts'
import { keepForMinute, memoryFailures, modelFailures } from '../../../lib/incidents/own-health.ts'
import { rules } from '../../../lib/incidents/problems/registry.ts'
import { fakeClock } from '../../support/clock.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'

const own = suite<{ jarvis: TestJarvis }>('health of Jarvis')
own.before(async (t) => {
  t.jarvis = await openTestJarvis({ probes: 'all' })
})
own.after(({ jarvis }) => jarvis.close())

const page = async (jarvis: TestJarvis) => {
  jarvis.incidents.check()
  return (await jarvis.get('/incidents', 'view', 'text/plain')).text()
}

own(
  'a rule that throws ends none of its problems, the others go on, and the page says so',
  async ({ jarvis }) => {
    const rule = rules.find(({ kind }) => kind === 'task.failed')!
    const { find } = rule
    rule.find = () => [
      { object: 'node/pve', name: 'Scrub', says: 'failed', severity: 'warn', evidence: [] },
    ]
    jarvis.incidents.check()
    rule.find = () => assert.unreachable('a bug') as never
    jarvis.incidents.check()
    assert.match(await page(jarvis), 'cannot check everything')
    assert.ok(jarvis.incidents.problems().find(({ name }) => name === 'Scrub')?.isUncertain)
    rule.find = find
  },
)

own('a model is a problem after three failures in a row, until it answers', async ({ jarvis }) => {
  const breakers = createBreakers(fakeClock())
  jarvis.incidents.watchOwn(() => modelFailures(breakers.lastingFailures()))
  for (let i = 0; i < 3; i++) {
    assert.not.match(await page(jarvis), 'language model')
    breakers.failed('local', { kind: 'limited', message: 'It is busy.' })
  }
  assert.match(await page(jarvis), 'cannot reach a language model')
  breakers.succeeded('local')
  assert.equal(breakers.lastingFailures(), [])
})

own('a changed audit log is a problem', async ({ jarvis }) => {
  const { db, auditLog } = jarvis
  auditLog.write({ who: 'mallory', what: 'stop.release', from: 'local', verdict: 'run' })
  const triggers = `select name from sqlite_master where type = 'trigger' and tbl_name = 'audit'`
  for (const { name } of db.all<{ name: string }>(triggers)) db.run(`drop trigger ${name}`)
  db.run('update audit set at = at + 1')
  await auditLog.check('a test')
  assert.match(await page(jarvis), 'changed entry in the audit log')
})

own('memory is a problem only near a limit', () => {
  assert.equal(
    memoryFailures([
      { used: 95, total: 0 },
      { used: 80, total: 100 },
    ]),
    [],
  )
  assert.is(memoryFailures([{ used: 95, total: 100 }])[0]?.part, 'memory')
})

own('slow readings are repeated once a minute', async () => {
  const clock = fakeClock()
  let reads = 0
  const failures = keepForMinute(clock, () => [{ part: 'mail', text: `reading ${++reads}` }])
  failures()
  await clock.advance(59_000)
  assert.is(failures()[0]!.text, 'reading 1')
  await clock.advance(1000)
  assert.is(failures()[0]!.text, 'reading 2')
})

own.run()
