/** Runbooks mend what fell over, by the level, and leave alone what is somebody's intention. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { PROOF } from '../../../../lib/assistant/runbooks/job.ts'
import { hours } from '../../../../lib/base/clock.ts'
import { createJobStore } from '../../../../lib/jobs/store.ts'
import type { AutomationLevel } from '../../../../lib/safety/levels.ts'
import { allow, call, person } from '../../../support/actions.ts'
import { scenario } from '../../../support/scenario.ts'
import { openTestJarvis, stateIn, type TestJarvis } from '../../../support/test-jarvis.ts'
import { until } from '../../../support/until.ts'

const repairs = suite<{ jarvis: TestJarvis }>('runbooks')
repairs.after.each(async (t) => {
  await t.jarvis?.close()
  t.jarvis = undefined as never
})

const open = async (t: { jarvis: TestJarvis }, level: AutomationLevel) => {
  const safety = { level, unmarked: ['guest/302', 'guest/303'] }
  t.jarvis = await openTestJarvis({ probes: 'all', repairs: true, ssh: true, safety })
  await polled(t.jarvis, () => t.jarvis.inventory.of(303) !== undefined)
  return t.jarvis
}

/** Polls until the condition holds. */
const polled = (jarvis: TestJarvis, so: () => boolean) =>
  until(() => {
    // Nodes report every 10 s; a new start of pvestatd reports at once.
    const { world } = jarvis.lab
    for (const node of world.nodes)
      for (const isOn of [false, true]) world.setService(node, 'pvestatd', isOn)
    void jarvis.cluster.refresh()
    return so()
  })

const isOn303 = ({ object, severity }: { object: string; severity: string }) =>
  object === 'guest/303' && severity !== 'info'
const jobsOf = ({ jobs }: TestJarvis) => jobs.list({ kind: 'runbook' })
const lastJob = (jarvis: TestJarvis) => jobsOf(jarvis)[0]

for (const level of [3, 4] as const)
  repairs(`at level ${level} a crashed guest runs again without a click`, async (t) => {
    const jarvis = await open(t, level)
    jarvis.lab.scenarios.on('guest-crashed', '303')
    await polled(jarvis, () => lastJob(jarvis)?.state === 'done')
    assert.is(stateIn(jarvis.lab, 303), 'running')
    const job = lastJob(jarvis)!
    assert.is(job.state, 'done', job.text)
    assert.equal(
      job.steps.map((s) => [s.name, s.state]),
      [
        ['1. Start a guest', 'done'],
        [PROOF, 'done'],
      ],
    )
    assert.equal(jarvis.incidents.problems().filter(isOn303), [])
    assert.equal(jarvis.safety.approvals.list(5), [])
  })

repairs('at level 2 the start is proposed, and runs once a person approves it', async (t) => {
  const jarvis = await open(t, 2)
  jarvis.lab.scenarios.on('guest-crashed', '303')
  await polled(jarvis, () => jarvis.safety.approvals.waiting().length > 0)
  assert.is(stateIn(jarvis.lab, 303), 'stopped')
  assert.match(lastJob(jarvis)?.steps[0]?.text ?? '', 'waits for approval')
  await allow(jarvis, jarvis.safety.approvals.waiting()[0]!.id)
  await polled(jarvis, () => lastJob(jarvis)?.state === 'done')
  assert.is(stateIn(jarvis.lab, 303), 'running')
})

repairs('the pages of an incident show its approval, and then that it recovers', async (t) => {
  const jarvis = await open(t, 2)
  jarvis.lab.scenarios.on('guest-crashed', '303')
  await polled(jarvis, () => lastJob(jarvis)?.steps[0]?.text?.includes('approval') === true)
  const { id } = jarvis.safety.approvals.waiting()[0]!
  const incident = `/incidents/${jarvis.incidents.problems().find(isOn303)!.incident}`
  const textOf = async (path: string) => (await jarvis.get(path, 'alice', 'text/html')).text()
  assert.match(await textOf('/incidents'), `href="/approvals/${id}"`)
  for (const path of [incident, '/guests/303'])
    assert.match(await textOf(path), `class="awaited" method="post" action="/approvals/${id}/open"`)
  assert.is((await textOf(incident)).match(/class="btn primary"/g)?.length, 1)
  await allow(jarvis, id)
  await polled(jarvis, () => jarvis.incidents.clearing().length > 0)
  const page = await textOf(incident)
  assert.match(page, 'No action needed.')
  assert.not.match(page, 'class="btn primary"')
  const listAs = (type: string) => jarvis.get('/incidents', 'alice', type)
  assert.match(
    await (await listAs('text/plain')).text(),
    /RECOVERED, MONITORING\n#\d+ homeassistant/,
  )
  assert.is((await (await listAs('application/json')).json()).recovered[0].url, incident)
})

repairs('at level 1 nothing starts', async (t) => {
  const jarvis = await open(t, 1)
  jarvis.lab.scenarios.on('guest-crashed', '303')
  await polled(jarvis, () => jarvis.incidents.problems().some((p) => p.object === 'guest/303'))
  await jarvis.cluster.refresh()
  assert.equal(jobsOf(jarvis), [])
  assert.equal(jarvis.writes, [])
})

repairs('a guest that a person or its own system shut down stays off', async (t) => {
  const jarvis = await open(t, 4)
  const shut = await call(jarvis, 'guest_shutdown', { vmid: 303 }, { as: person })
  assert.is(shut.state, 'done', shut.text)
  jarvis.lab.scenarios.on('guest-powered-off', '302')
  await polled(jarvis, () => jarvis.cluster.guest(302)?.condition === 'stopped')
  await jarvis.cluster.refresh()
  assert.equal(jobsOf(jarvis), [])
  assert.is(stateIn(jarvis.lab, 303), 'stopped')
  assert.is(stateIn(jarvis.lab, 302), 'stopped')
})

repairs('after a start that fails, the owner hears of it, and the next try waits', async (t) => {
  const jarvis = await open(t, 4)
  jarvis.lab.scenarios.on('task-fails', 'vzstart')
  jarvis.lab.scenarios.on('guest-crashed', '303')
  const incident = () => jarvis.incidents.active().find((i) => i.object === 'guest/303')
  await polled(jarvis, () => incident()?.state === 'escalated')
  await jarvis.cluster.refresh()
  assert.is(jobsOf(jarvis).length, 1)
  assert.match(incident().nextStep, 'Jarvis keeps trying to start the guest')
})

repairs(
  'after a restart in the middle the state is read first, and nothing is done twice',
  async (t) => {
    const jarvis = await open(t, 4)
    jarvis.lab.scenarios.on('guest-crashed', '303')
    await polled(jarvis, () => jarvis.writes.some((w) => w.endsWith('/status/start')))
    const { lab, folder } = jarvis
    await jarvis.drop()
    t.jarvis = await openTestJarvis({ probes: 'all', lab, folder, ssh: true, repairs: true })
    t.jarvis.jobs.recover()
    await t.jarvis.tools.recover()
    await polled(t.jarvis, () => lastJob(t.jarvis)?.state === 'done')
    assert.is(lastJob(t.jarvis)?.state, 'done', lastJob(t.jarvis)?.text)
    assert.equal(t.jarvis.writes, [])
    assert.is(stateIn(lab, 303), 'running')
  },
)

repairs(
  'after a long absence it withdraws its request, tells its incident, and asks anew',
  async (t) => {
    const jarvis = await open(t, 2)
    jarvis.lab.scenarios.on('guest-crashed', '303')
    await polled(jarvis, () => lastJob(jarvis)?.steps[0].text?.includes('waits for approval'))
    const [{ id: request }] = jarvis.safety.approvals.waiting()
    const { id, input } = lastJob(jarvis)
    const { lab, folder } = jarvis
    await jarvis.drop()
    t.jarvis = await openTestJarvis({
      probes: 'all',
      lab,
      folder,
      ssh: true,
      repairs: true,
      safety: { level: 2 },
    })
    const { jobs, incidents, safety, services } = t.jarvis
    createJobStore(services.db).setSeen(id, scenario.clock.now() - hours(2), undefined)
    jobs.recover()
    assert.is((await jobs.ended(id)).state, 'failed')
    assert.is(safety.approvals.find(request).state, 'void')
    assert.match(JSON.stringify(incidents.entries(input.incident)), 'does not go on by itself')
    assert.equal(jobs.needingAttention(), [])
    t.jarvis.cluster.start()
    await until(() => safety.approvals.waiting().length === 1)
    assert.is(safety.approvals.waiting().length, 1)
  },
)

repairs('STOP ends a runbook, and none starts until it is released', async (t) => {
  const jarvis = await open(t, 2)
  jarvis.lab.scenarios.on('guest-crashed', '303')
  await polled(jarvis, () => jarvis.safety.approvals.waiting().length > 0)
  jarvis.stop.press({ by: 'alice', from: '' })
  await until(() => lastJob(jarvis)?.state === 'cancelled')
  assert.is(lastJob(jarvis)?.state, 'cancelled')
  await jarvis.cluster.refresh()
  assert.is(jobsOf(jarvis).length, 1)
})

repairs('the pages show what can be mended, and a click mends it at any level', async (t) => {
  const jarvis = await open(t, 1)
  jarvis.lab.scenarios.on('guest-crashed', '303')
  const problem = () => jarvis.incidents.problems().find((p) => p.kind === 'guest.crashed')
  await polled(jarvis, () => problem() !== undefined)
  const textOf = async (path: string) => (await jarvis.get(path, 'alice', 'text/html')).text()
  assert.match(await textOf('/runbooks'), 'Start guest')
  const { incident } = problem()!
  assert.match(await textOf(`/incidents/${incident}`), 'action="/guests/303/start"')
  const answer = await jarvis.post(`/incidents/${incident}/repair`, { as: 'alice', form: {} })
  assert.is(answer.status, 303)
  await polled(jarvis, () => lastJob(jarvis)?.state === 'done')
  assert.is(stateIn(jarvis.lab, 303), 'running')
  assert.match(await textOf(answer.headers.get('location')!), 'Verify the fix')
})

repairs('steps use only the tools that their runbook names', async (t) => {
  const jarvis = await open(t, 1)
  const scene = { snapshot: jarvis.cluster.snapshot(), problems: [] }
  const details = ['', 'smbd.service', 'pve-ssl.pem', '303-0']
  for (const runbook of jarvis.runbooks.all())
    for (const kind of runbook.kinds)
      for (const object of ['guest/303', 'guest/103', 'node/agent1', 'storage/nas'])
        for (const detail of details) {
          const known = {
            id: '',
            incident: 1,
            since: 0,
            isUncertain: false,
            evidence: [],
            name: '',
          }
          const problem = { ...known, kind, object, detail, says: '', severity: 'crit' as const }
          for (const { tool } of runbook.steps(problem, scene) ?? [])
            assert.ok(runbook.tools.includes(tool), `${runbook.name}: ${tool}`)
        }
})

repairs.run()
