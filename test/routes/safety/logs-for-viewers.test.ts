/** Any log may hold a password, so a viewer gets none, on whichever way. */
import * as assert from 'uvu/assert'
import { findEvidence } from '../../../lib/base/sentences/problem.ts'
import { paths } from '../../../lib/base/urls.ts'
import { defineJob } from '../../../lib/jobs/types.ts'
import { scopeFor, tools } from '../../../lib/tools/registry.ts'
import { type Browser, browserOf, waitFor } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('logs and viewers')
const callerOf = (scope: string) => ({ kind: 'machine', name: scope, scope, from: '' })

test('no tool for logs has the scope view', () => {
  const forLogs = tools.filter(({ name }) => /_logs?$/.test(name))
  assert.ok(forLogs.length >= 5)
  assert.equal(
    forLogs.filter((tool) => scopeFor(tool) === 'view').map(({ name }) => name),
    [],
  )
})

const openWithPeople = async () => {
  const stage = await open({ isIdle: true })
  const { site } = stage.website()
  const viewer = await browserOf(stage, site, 'bob', 'view')
  const operator = await browserOf(stage, site, 'carol', 'operate')
  const readAs = async (browser: Browser, path: string): Promise<string> => {
    const forms = ['text/html', 'text/plain', 'application/json']
    const answers = forms.map((accept) => browser.ask(path, { headers: { accept } }))
    return (await Promise.all(answers.map(async (one) => (await one).text()))).join()
  }
  const callAs = async (scope: string, tool: string, args = {}): Promise<string> =>
    (await stage.tools.call({ tool, args, caller: callerOf(scope) })).text
  return { stage, viewer, operator, readAs, callAs }
}

test('the log of a task, and the line of it that an incident quotes, need operate', async () => {
  const { stage, viewer, operator, readAs, callAs } = await openWithPeople()
  stage.scenarios.on('task-fails', 'vzdump')
  const guest = { node: 'pve', kind: 'lxc', vmid: 302 } as const
  await (await stage.proxmox.guests.backup(guest, { storage: 'cluster-backup' })).outcome
  const findQuoting = () => stage.incidents.active().find((one) => findEvidence(one, 'log'))
  assert.ok(await waitFor(stage, findQuoting))
  const { id } = findQuoting()
  const QUOTED = /Log: |"label": ?"Log"|<dt>Log</

  assert.match(await readAs(operator, paths.incident(id)), QUOTED)
  for (const path of [paths.incident(id), '/incidents', '/f/incidents.json', paths.guest(302)])
    assert.not.match(await readAs(viewer, path), QUOTED, path)
  for (const [tool, args] of [['incident_list'], ['incident_status', { incident: id }]] as const) {
    assert.match(await callAs('operate', tool, args), QUOTED, tool)
    assert.not.match(await callAs('view', tool, args), QUOTED, tool)
  }

  const { upid } = stage.cluster
    .snapshot()
    .tasks.find(({ outcome, type }) => type === 'vzdump' && outcome !== 'ok')
  assert.match(await readAs(operator, paths.task(upid)), 'Log of the task')
  const page = await readAs(viewer, paths.task(upid))
  assert.match(page, 'needs the role operate')
  assert.not.match(page, /Log of the task|INFO:/)
})

test('the log of a job needs operate, also as a stream', async () => {
  const { stage, viewer, operator, readAs, callAs } = await openWithPeople()
  const kind = defineJob<object>({
    kind: 'test.logging',
    target: () => 'guest/302',
    title: () => 'Build',
    steps: () => [{ name: 'Build', run: async ({ log }) => log('Kyoto lanterns') }],
  })
  stage.jobs.register(kind)
  const { id } = stage.jobs.start(
    kind,
    {},
    { ...callerOf('operate'), kind: 'person', name: 'carol' },
  )
  await stage.jobs.ended(id)
  assert.match(await readAs(operator, paths.job(id)), 'Kyoto')
  assert.match(await callAs('operate', 'job_status', { job: id }), 'Kyoto')
  for (const path of [paths.job(id), `${paths.job(id)}.txt`, `${paths.job(id)}?step=1`])
    assert.not.match(await readAs(viewer, path), 'Kyoto', path)
  assert.not.match(await callAs('view', 'job_status', { job: id }), 'Kyoto')
  assert.is((await viewer.ask(paths.jobLive(id))).status, 403)
  assert.is((await viewer.ask(`/live?panels=job-log-${id}`)).status, 403)
})

test.run()
