/** A model looks for the cause where no runbook fits. It reads and proposes; only a person acts. */

import * as assert from 'uvu/assert'
import { scriptedModel } from '../../../../cli/drills/menders.ts'
import { setAilment } from '../../../../lab/world/ailments.ts'
import { whyCounted } from '../../../../lib/assistant/investigations/due.ts'
import { parseFinding, parseProposal } from '../../../../lib/assistant/investigations/report.ts'
import { minutes, seconds } from '../../../../lib/base/clock.ts'
import { butler, person } from '../../../support/actions.ts'
import { listenForAlerts } from '../../../support/alerts-on-stage.ts'
import type { Stage } from '../../../support/stage.ts'
import { incidentOf, stageSuite } from '../../../support/stage.ts'

const { test: investigations, open } = stageSuite('investigations')

const parseReport = (args, readings) => ({
  ...parseFinding(args, readings),
  ...parseProposal(args, readings, []),
})
const jobsOf = ({ jobs }: Stage) => jobs.list({ kind: 'investigation' })
const later = async (stage: Stage) => {
  await stage.skip(minutes(3))
  await stage.pass(minutes(10), () => jobsOf(stage).every((job) => job.state !== 'running'))
}

investigations(
  'from level 2 the local model reports, and changes nothing at any level',
  async () => {
    const stage = await open({ probes: 'all', model: scriptedModel, safety: { level: 1 } })
    const { id } = incidentOf(stage, 'storage.full')!
    stage.scenarios.on('storage-full', 'cluster-backup')
    await later(stage)
    assert.equal(stage.models?.asked, [])
    stage.safety.settings.set({ level: 2 }, person.name)
    await later(stage)
    assert.equal(
      stage.investigations.of(id)?.diagnosis?.evidence.map(({ tool }) => tool),
      ['cluster_status'],
    )

    stage.safety.settings.set({ level: 5 }, person.name)
    const job = stage.investigations.start(id, person).id
    await stage.jobs.ended(job)
    await stage.pass(seconds(10))
    assert.equal([stage.sent, stage.safety.approvals.waiting()], [[], []])
    assert.ok(stage.models?.asked.every(({ face }) => face === 'llama'))

    assert.throws(() => stage.investigations.runPlan(id, job, butler), /Only a person/)
    assert.throws(() => stage.investigations.runPlan(id, job - 1, person), /no longer proposed/)
    stage.investigations.runPlan(id, job, person)
    await stage.pass(seconds(5))
    assert.match(stage.sent[0]?.line ?? '', '303/status/reboot')
  },
)

investigations(
  'models that never report get ten rounds each, and no count limits outages',
  async () => {
    const stage = await open({ probes: 'all', model: [{ text: 'Let me think.' }] })
    for (const node of stage.world.nodes)
      for (const fault of ['raid-degraded', 'out-of-memory'] as const) setAilment(node, fault, true)
    for (let i = 0; i < 10; i++) await later(stage)
    const states = jobsOf(stage).map(({ state }) => state)
    assert.ok(states.length > 5 && states.every((state) => state === 'failed'), `${states}`)
    assert.is(stage.models?.asked.length, 20 * states.length)
    assert.is(incidentOf(stage, 'job.failed'), undefined)
    const { entries } = stage.incidents
    const notes = jobsOf(stage).map(({ input }) => JSON.stringify(entries(input.incident)))
    for (const note of notes) assert.match(note, 'has ended without a result')
  },
)

investigations('a count limits outages only if the owner has set it, and says so', () => {
  const jobs = { list: () => Array(5).fill({ input: { isOfOutage: false } }) }
  const ask = (severity, perDay) =>
    whyCounted({ jobs, clock: { now: () => 0 }, perDay }, { severity })
  assert.equal([ask('crit'), ask('crit', 6)], [undefined, undefined])
  for (const why of [ask('warn'), ask('crit', 5)])
    assert.match(why, 'limit of 5 investigations a day')
})

investigations('STOP ends it while the model is silent', async () => {
  const stage = await open({ model: [{ silent: 'before' }] })
  stage.investigations.start(incidentOf(stage, 'storage.full')!.id, person)
  await stage.pass(minutes(5), () => stage.models!.asked.length > 0)
  stage.stop.press({ by: person.name, from: '' })
  await stage.pass(seconds(1))
  assert.is(jobsOf(stage)[0]?.state, 'cancelled')
})

investigations('a report needs real evidence, and a plan without free commands', () => {
  const readings = [{ number: 1, tool: 'cluster_status', args: {}, text: '' }]
  const report = (more: object) => () =>
    parseReport({ diagnosis: 'Full.', evidence: [1], ...more }, readings)
  const plan = (tool: string, args: object) => report({ plan: [{ tool, args }] })
  assert.not.throws(plan('guest_start', { vmid: 303 }))
  assert.throws(report({ evidence: [] }))
  assert.throws(report({ evidence: [2] }), /no reading 2/)
  assert.throws(plan('guest_start', { vmid: 303, force: true }))
  assert.not.throws(plan('backup_find_working', { vmid: 303 }))
  assert.throws(plan('guest_file_edit', { vmid: 303 }), /not in the list/)
  assert.throws(report({ step: 'invented' }), /does not offer/)
  assert.throws(plan('guest_delete', { vmid: 303 }), /not in the list/)
  assert.throws(plan('run_command', { host: 'pve', command: 'reboot' }), /not in the list/)
})

investigations('a quoted line must be in what was read', () => {
  const text = 'Log:\n| Nov 20 12:04 AdGuardHome[88]: fatal: config.yaml: line 3: bad key'
  const readings = [{ number: 1, tool: 'guest_log', args: {}, text }]
  const report = (more) => parseReport({ diagnosis: 'Bad.', evidence: [1], ...more }, readings)
  assert.is(report({ line: 'config.yaml: line 3' }).line, text.split('| ')[1])
  assert.throws(() => report({ line: 'fatal: the database is corrupt' }), /No reading has/)
  assert.throws(() => report({ line: 'fatal' }), /No reading has/)
  const diagnosis = 'Its log says "fatal: the database file is corrupt".'
  assert.throws(() => report({ diagnosis }), /No reading has/)
})

investigations(
  'after failed repairs, its opinion and its line go into the next alert',
  async () => {
    const model = ({ body }) => {
      const read = JSON.stringify(body.messages).split('Reading 2:')[1]
      if (!read) return { calls: [{ name: 'guest_log', args: { vmid: 302 } }] }
      const line = /Started Journal Service/.exec(read)?.[0]
      const args = { diagnosis: 'Its files are damaged [2].', evidence: [2], line }
      return { calls: [{ name: 'report', args }] }
    }
    const stage = await open({ probes: 'all', model, safety: { level: 1 } })
    const alerts = await listenForAlerts(stage)
    stage.scenarios.on('unit-failed', '302')
    await stage.sites.home.insides.look('guest/302')
    await stage.pass(minutes(5), () => incidentOf(stage, 'guest.unit-failed'))
    const { id } = incidentOf(stage, 'guest.unit-failed')
    await stage.jobs.ended(stage.investigations.start(id, person).id)
    stage.bus.emit('incident.escalated', {
      incident: id,
      target: 'guest/302',
      text: '',
      failure: '',
    })
    await stage.pass(minutes(2))
    assert.match(
      alerts().at(-1).text,
      /Opinion of the model .*can be wrong: Its files are damaged\.\nIt rests on this line:\n\| .*Started Journal Service/,
    )
  },
)

investigations.run()
