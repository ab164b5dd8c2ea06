/** The limits for machines: set by a person with plain forms, readable by tokens, logged and applied. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import * as shapes from '../../../routes/safety/schemas.ts'
import { butler, call, person } from '../../support/actions.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'

const machines = suite<{ jarvis: TestJarvis }>('what machines may do')
machines.before.each(async (t) => {
  t.jarvis = await openTestJarvis({ probes: 'all', safety: { level: 3 } })
})
machines.after.each((t) => t.jarvis.close())

const set = (jarvis: TestJarvis, what: string, form: Record<string, string>) =>
  jarvis.post(`/settings/automation/${what}`, { as: 'alice', form })
const now = async (jarvis: TestJarvis) =>
  shapes.machines().parse(await (await jarvis.get('/settings/automation', 'admin')).json())
const page = async (jarvis: TestJarvis) =>
  (await jarvis.get('/settings/automation', 'alice', 'text/html')).text()
const changes = (jarvis: TestJarvis) =>
  jarvis
    .audit()
    .filter((row) => row.what === 'safety.change')
    .map(({ who, args, before, after, outcome }) => [who, args?.key, before, after, outcome])
const told = (jarvis: TestJarvis) => jarvis.news.filter((n) => n.kind === 'safety.changed').length

machines(
  'a lower level applies at once; a higher one explains itself and needs a confirmation',
  async (t) => {
    const { jarvis } = t
    assert.match(await page(jarvis), /value="3" checked/)
    const asked = await set(jarvis, 'level', { level: '4' })
    assert.is(asked.status, 200)
    const words = await asked.text()
    assert.match(words, 'From level 3 to 4: Jarvis makes reversible changes without asking')
    assert.match(words, 'Raise to level 4')
    assert.is((await now(jarvis)).level, 3)
    // The confirmation of one level is not valid for another.
    await set(jarvis, 'level', { level: '5', agreed: '4' })
    assert.is((await now(jarvis)).level, 3)
    const withOverrides = await set(jarvis, 'level', { level: '4', agreed: '4' })
    assert.is(withOverrides.headers.get('location'), '/settings/automation')
    assert.is((await now(jarvis)).level, 4)
    await set(jarvis, 'level', { level: '1' })
    assert.is(jarvis.safety.level(), 1)
    const run = await jarvis.post('/api/tools/execute', {
      json: { tool: 'guest_start', args: { vmid: 100 } },
    })
    assert.is(run.status, 409)
    assert.equal(changes(jarvis), [
      ['alice', 'level', '3 assist', '4 operate', 'done'],
      ['alice', 'level', '4 operate', '1 observe', 'done'],
    ])
    assert.is(told(jarvis), 2)
  },
)

machines(
  'no token can change the settings, whatever its scope; the attempt is logged',
  async (t) => {
    const { jarvis } = t
    for (const what of ['level', 'reading', 'night', 'limits', 'raises', 'exceptions', 'mend']) {
      const json = {
        level: '1',
        readOnly: 'on',
        from: '1',
        until: '2',
        perTool: '0',
        tier: 'RED',
        why: 'x',
      }
      const tried = await jarvis.post(`/settings/automation/${what}`, { as: 'admin', json })
      assert.is(tried.status, 403, what)
    }
    assert.is((await jarvis.get('/settings/automation', 'operate')).status, 403)
    assert.is((await now(jarvis)).level, 3)
    assert.is((await now(jarvis)).readOnly, false)
    assert.equal(changes(jarvis), [])
    const refused = jarvis.audit().filter((row) => row.what === 'request.refused')
    assert.equal(
      refused.map((row) => [row.who, row.args?.request, row.outcome]),
      [
        ['test admin', 'POST /settings/automation/level', 'refused'],
        ['test operate', 'GET /settings/automation', 'refused'],
      ],
    )
    const seen = await (await jarvis.get('/settings/automation', 'admin', 'text/html')).text()
    assert.match(seen, 'Log in to change this')
    assert.not.match(seen, 'Set the level')
    assert.match(
      await (await jarvis.get('/settings/automation', 'admin', 'text/plain')).text(),
      /^LEVEL 3 assist/,
    )
  },
)

machines('each limit shows its use on the busiest node or target', async ({ jarvis }) => {
  const starts = [
    ['100', 'pve'],
    ['100', 'pve'],
    ['101', 'pve'],
    ['303', 'agent1'],
  ] as const
  for (const [id, node] of starts)
    jarvis.safety.limits.started({
      caller: 'ci',
      tool: 'guest_start',
      tier: 'YELLOW',
      targets: [{ kind: 'guest', id, node }],
    })
  assert.equal((await page(jarvis)).match(/(?<=class="fig">)\d+ of \d+/g), [
    '3 of 6',
    '0 of 2',
    '2 of 3',
    '0 of 1',
    '4 of 20',
    '2 of 2',
  ])
})

machines('read-only mode also applies to people', async (t) => {
  const { jarvis } = t
  await set(jarvis, 'reading', { readOnly: 'on' })
  const json = { tool: 'guest_start', args: { vmid: 100 } }
  assert.is((await jarvis.post('/api/tools/execute', { as: 'alice', json })).status, 409)
  assert.match(await page(jarvis), 'Turn read-only mode off')
  assert.equal(jarvis.writes, [])
})

machines('night hours and limits are saved; a mistake returns with a good value', async (t) => {
  const { jarvis } = t
  await set(jarvis, 'night', { from: '22', until: '7' })
  assert.equal((await now(jarvis)).night, [22, 7])
  await set(jarvis, 'night', { from: '22', until: '7', off: '1' })
  assert.is((await now(jarvis)).night, null)
  assert.is((await set(jarvis, 'night', { from: '7', until: '7' })).status, 422)
  await set(jarvis, 'limits', { perTarget: '5' })
  assert.is((await now(jarvis)).limits.perTarget, 5)
  assert.is((await now(jarvis)).limits.perTool, 20)
  assert.match(await page(jarvis), '3 is the default.')
  const { html: words } = await jarvis
    .visit()
    .submit('/settings/automation', '/settings/automation/limits', {
      perTarget: 'many',
      redPerNode: '-1',
    })
  assert.match(words, 'value="many"')
  assert.match(words, /a whole number from 0 to 1000; 2 is a good value/i)
  assert.is((await now(jarvis)).limits.perTarget, 5)
})

machines('an override applies to everybody until removed; reading stays free', async (t) => {
  const { jarvis } = t
  const line = {
    tool: '',
    target: 'guest/303',
    tier: 'RED',
    why: '<b>the heating</b> hangs on it',
  }
  assert.is((await set(jarvis, 'raises', line)).status, 303)
  assert.is((await set(jarvis, 'raises', line)).status, 409)
  assert.match(await page(jarvis), 'every change on guest/303')
  assert.match(await page(jarvis), '&lt;b&gt;the heating')
  const json = { tool: 'guest_shutdown', args: { vmid: 303 } }
  assert.is((await jarvis.post('/api/tools/execute', { as: 'alice', json })).status, 202)
  const { overrides } = await now(jarvis)
  const out = await jarvis.post(`/settings/automation/raises/${overrides[0]!.id}`, {
    as: 'alice',
  })
  assert.is(out.status, 303)
  assert.equal((await now(jarvis)).overrides, [])
  assert.is(
    (await jarvis.post(`/settings/automation/raises/${overrides[0]!.id}`, { as: 'alice' })).status,
    404,
  )
  for (const bad of [
    { ...line, why: '' },
    { ...line, target: '303' },
    { ...line, tier: 'GREEN' },
    { ...line, tool: 'rm' },
    { ...line, from: '22' },
  ])
    assert.is((await set(jarvis, 'raises', bad)).status, 422, JSON.stringify(bad))
})

machines(
  'an override without a tool applies to changes; one with a tool applies to that tool',
  async (t) => {
    const { jarvis } = t
    const judge = (tool: string) =>
      jarvis.safety.judge({
        tool,
        args: {},
        targets: [{ kind: 'guest', id: '303' }],
        caller: { kind: 'person', scope: 'admin' },
        context: {
          ...jarvis.safety.policyContext(),
          tainted: false,
          quorate: true,
          stopped: false,
        },
      }).tier
    await set(jarvis, 'raises', { target: 'guest/303', tier: 'RED', why: 'so' })
    assert.equal([judge('guest_status'), judge('guest_shutdown')], ['GREEN', 'RED'])
    await set(jarvis, 'raises', { tool: 'guest_status', tier: 'RED', why: 'so' })
    assert.is(judge('guest_status'), 'RED')
  },
)

machines('a tripped breaker is shown with its reason, and a person can reset it', async (t) => {
  const { jarvis } = t
  assert.match(await page(jarvis), 'Not tripped.')
  assert.is((await set(jarvis, 'mend', {})).status, 409)
  for (const _ of [1, 2]) jarvis.safety.limits.triedForbidden('a script', 'service_restart')
  assert.match(await page(jarvis), 'a script tried 2 forbidden actions within 10 minutes')
  assert.equal([(await now(jarvis)).level, (await now(jarvis)).counts], [3, 1])
  assert.is((await set(jarvis, 'mend', {})).status, 303)
  assert.is(jarvis.safety.level(), 3)
  assert.is(changes(jarvis).at(-1)?.[3], 'holds')
})

machines(
  'an exception counts before the level, for one guest and for machines only',
  async ({ jarvis }) => {
    const verdict = async (tool: string, vmid = 303, caller = butler) =>
      (await jarvis.tools.dryRun({ tool, args: { vmid }, caller })).verdict.verdict
    const verdicts = () =>
      Promise.all(['guest_start', 'guest_shutdown', 'guest_stop'].map((tool) => verdict(tool)))
    const under = async (allows: string, more = {}) => {
      const answer = await set(jarvis, 'exceptions', {
        vmid: '303',
        allows,
        why: 'film evening',
        ...more,
      })
      assert.is(answer.status, 303)
      return verdicts()
    }
    const change = (settings: object) => jarvis.safety.settings.set(settings, 'alice')
    assert.equal(await under('start'), ['run', 'ask', 'ask'])
    assert.equal(await under('reversible'), ['run', 'run', 'ask'])
    assert.is(await verdict('guest_start', 100), 'ask')
    change({ marked: { 'guest/303': 'the lights' } })
    assert.equal(await verdicts(), ['run', 'ask', 'ask'], 'protected')
    change({ marked: {}, level: 1 })
    assert.equal(await verdicts(), ['refuse', 'refuse', 'refuse'], 'level 1')
    change({ level: 5 })
    assert.equal(await under('ask'), ['ask', 'ask', 'ask'])

    const hour = (later: number) => String(new Date(jarvis.clock.now()).getUTCHours() + later)
    const soon = { from: hour(0), until: hour(2) }
    await under('reversible')
    assert.equal(await under('nothing', { from: hour(3), until: hour(5) }), ['run', 'run', 'ask'])
    assert.equal(await under('nothing', soon), ['refuse', 'refuse', 'refuse'])
    assert.is(await verdict('guest_shutdown', 303, person), 'run')
    assert.match(await page(jarvis), 'film evening')
    await set(jarvis, `exceptions/303-${soon.from}-${soon.until}`, {})
    await call(jarvis, 'read_log', { node: 'pve' })
    assert.equal(await verdicts(), ['ask', 'ask', 'ask'], 'tainted')
    assert.is(
      (await set(jarvis, 'exceptions', { vmid: '999', allows: 'ask', why: 'x' })).status,
      409,
    )
  },
)

machines('last week is judged again at each level', async ({ jarvis }) => {
  await call(jarvis, 'guest_start', { vmid: 100 })
  await call(jarvis, 'guest_stop', { vmid: 303 })
  const week = (await now(jarvis)).lastWeek.map(({ alone, asked }) => `${alone}+${asked}`)
  assert.equal(week, ['0+0', '0+1', '0+2', '1+1', '1+1'])
})

machines.run()
