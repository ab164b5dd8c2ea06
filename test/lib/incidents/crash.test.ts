/** A guest crashes: every place says the same within one poll, and again when it runs. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

const crash = suite<{ jarvis: TestJarvis }>('a guest that crashes')
crash.before(async (t) => {
  t.jarvis = await openTestJarvis({ probes: 'all' })
  await until(() => t.jarvis.inventory.isComplete())
})
crash.after(({ jarvis }) => jarvis.close())

const of303 = ({ incidents }: TestJarvis) =>
  incidents.problems().find((p) => p.object === 'guest/303' && p.severity !== 'info')

const poll = ({ cluster }: TestJarvis, so: () => boolean) =>
  until(() => {
    if (so()) return true
    void cluster.refresh()
    return false
  })

/** What the pages, the wall, the terminal, answers and metrics say. */
const places = async (jarvis: TestJarvis) => {
  const text = async (path: string, as: 'alice' | 'view' = 'view', accept = 'text/plain') =>
    (await jarvis.get(path, as, accept)).text()
  const call = async (tool: string, as: 'alice' | 'operate') =>
    (await jarvis.post('/api/tools/execute', { as, json: { tool, args: {} } })).text()
  return {
    dashboard: /id="panel-incidents".*?<\/section>/s.exec(
      await text('/', 'alice', 'text/html'),
    )![0],
    wall: await text('/wall'),
    report: await call('daily_report', 'alice'),
    incidents: await text('/incidents'),
    tool: await call('cluster_status', 'operate'),
  }
}

crash('all places say that it crashed, and later that it runs', async ({ jarvis }) => {
  jarvis.lab.scenarios.on('guest-crashed', '303')
  await poll(jarvis, () => of303(jarvis)?.kind === 'guest.crashed')
  const problem = of303(jarvis)!
  assert.is(problem.says, 'ran out of memory and crashed')
  for (const [place, text] of Object.entries(await places(jarvis)))
    assert.match(text, 'ran out of memory and crashed', place)
  const start = await jarvis.post('/api/tools/execute', {
    json: { tool: 'guest_start', args: { vmid: 303 } },
  })
  assert.is(start.status, 200)
  await poll(jarvis, () => of303(jarvis) === undefined)
  const { dashboard, wall } = await places(jarvis)
  assert.not.match(dashboard, /Start the guest/)
  assert.not.match(wall, 'homeassistant crashed')
  const entries = jarvis.incidents.entries(problem.incident)
  assert.ok(entries.some((e) => e.what === 'action'))
})

crash.run()
