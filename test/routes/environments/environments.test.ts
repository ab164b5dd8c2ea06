/** Environments over HTTP: the plan of a file, its build, and what a person can do with the result. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { paths } from '../../../lib/base/urls.ts'
import { environment, environmentFile } from '../../../routes/environments/schemas.ts'
import { call } from '../../support/actions.ts'
import { alice } from '../../support/environments.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

const environments = suite<{ jarvis: TestJarvis }>('environments over HTTP')
environments.before(async (t) => {
  t.jarvis = await openTestJarvis({ ssh: true })
})
environments.after(({ jarvis }) => jarvis.close())

const read = async ({ jarvis }: { jarvis: TestJarvis }, path: string) =>
  (await jarvis.get(path)).json()

environments('the plan has the exact calls, and names what runs as root of a node', async (t) => {
  const text = 'platform: { template: debian-12, features: [nesting, keyctl] }'
  await t.jarvis.post('/environments', { json: { name: 'docker', text } })
  const { plan } = environmentFile().parse(await read(t, '/environments/docker/file'))
  assert.match(plan!.calls[0]!.call, /^POST \/nodes\/\w+\/lxc vmid=\d+ .*debian-12/)
  assert.equal(
    plan!.calls.filter(({ tier }) => tier === 'RED').map(({ call }) => call.split(' ')[2]),
    ['pct'],
  )
  const page = await (await t.jarvis.get('/environments/docker/file', 'alice', 'text/html')).text()
  assert.match(page, /High risk<\/span><code>ssh \w+ pct set/)
  assert.match(page, />Build<.*<textarea/s)
  assert.match(page, /System<.*debian-12.*Cores<.*Memory<.*2\sGiB.*Packages<.*<code>POST /s)
  const none = environmentFile().parse(await read(t, '/environments/ubuntu-dev/file'))
  assert.match(none.plan!.error!, /no template ubuntu-24\.04/)
})

environments(
  'a person builds a file, follows the steps, and sees what changed since',
  async (t) => {
    const { jarvis } = t
    const text = 'platform: { template: debian-12, memory: 512 }'
    await jarvis.post('/environments', { as: 'alice', form: { name: 'web', text } })
    const built = await jarvis.post('/environments/web/build', { as: 'alice', form: {} })
    assert.is(built.headers.get('location'), '/environments/web')
    const page = await (await jarvis.get('/environments/web', 'alice', 'text/html')).text()
    assert.match(page, /class="job-steps"/)
    const { job } = environment().parse(await read(t, '/environments/web'))
    assert.match(job!, /^\/jobs\/\d+$/)
    await jarvis.jobs.ended(Number(job!.split('/').at(-1)))
    await jarvis.cluster.refresh()
    const guest = () => jarvis.cluster.snapshot().guests.find((one) => one.name === 'web')
    await until(() => guest()?.condition === 'running')
    const now = environment().parse(await read(t, '/environments/web'))
    assert.is(now.state, 'running', JSON.stringify(now.last_job))
    const { version } = environmentFile().parse(await read(t, '/environments/web/file'))
    const changed = text.replace('512', '1024')
    await jarvis.post('/environments/web/file', { as: 'alice', form: { text: changed, version } })
    const file = environmentFile().parse(await read(t, '/environments/web/file'))
    assert.equal(file.plan!.changed, [{ setting: 'platform.memory', before: '512', after: '1024' }])
    assert.match(await (await jarvis.get('/environments?as=text')).text(), /^web +running/m)
    assert.match(
      await (await jarvis.get('/f/backups.txt')).text(),
      / web .* (unknown|not scheduled)$/m,
    )
    const whole = await (await jarvis.get('/environments/web', 'alice', 'text/html')).text()
    assert.match(whole, /Its file has changed.*Apply…/s)
  },
)

environments(
  'an environment has one terminal, on its page, for as long as it exists',
  async (t) => {
    const { jarvis } = t
    const all = jarvis.environments!
    const pageAt = async (path: string) => (await jarvis.get(path, 'alice', 'text/html')).text()
    await call(jarvis, 'environment_create', { file: 'web', name: 'box', lifetime: '2h' })
    await all.ended(all.job({ name: 'box' })!.id)
    const box = all.named('box')
    while (jarvis.cluster.guest(box.vmid!)?.condition !== 'running') await jarvis.cluster.refresh()
    assert.match(
      await (await jarvis.get('/f/environments.txt')).text(),
      /^box +running.* web\.yaml .* is stopped in/m,
    )
    assert.not.match(await pageAt('/environments/box'), 'has changed since')
    assert.not.match(await pageAt('/environments'), 'Open the last terminal')

    const form = { target: `guest/${box.vmid}`, next: '/environments/box' }
    const open = () => jarvis.post('/terminals', { as: 'alice', form })
    for (const answer of [await open(), await open()])
      assert.is(answer.headers.get('location'), form.next)
    assert.is(jarvis.terminals.list().length, 1)
    assert.match(await pageAt('/environments/box'), 'id="terminal"')
    assert.match(
      await pageAt('/environments'),
      /href="\/environments\/box">.*Open the last terminal/,
    )

    await all.ended(all.stop(box, alice).id)
    while (jarvis.cluster.guest(box.vmid!)?.condition === 'running') await jarvis.cluster.refresh()
    assert.not.match(await pageAt('/environments/box'), /id="terminal"|Open a terminal/)
    assert.is((await open()).status, 409)
    await all.ended((await all.destroy(box, alice)).id)
    assert.equal(jarvis.terminals.list(), [])
  },
)

environments('the page of a failed build goes back to an earlier step', async ({ jarvis }) => {
  const text =
    'platform: { template: debian-12 }\nprovision: { scripts: [{ name: app, run: "echo no disk\\nexit 3" }] }'
  await jarvis.post('/environments', { as: 'alice', form: { name: 'broken', text } })
  await jarvis.post('/environments/broken/build', { as: 'alice', form: {} })
  const { id } = await jarvis.jobs.ended(jarvis.environments!.job({ name: 'broken' })!.id)
  const page = await (await jarvis.get('/environments/broken', 'alice', 'text/html')).text()
  const from = /<option>Run app<\/option><option>(.*?)</.exec(page)![1]!
  await jarvis.cluster.refresh()
  await jarvis.post('/environments/broken/retry', { as: 'alice', form: { from } })
  const { steps } = await jarvis.jobs.ended(id)
  assert.is(steps.find(({ name }) => name === from)?.attempt, 2)
})

environments('steps stand under their phase, each with its own last log', async ({ jarvis }) => {
  const pageAt = async (query: string) =>
    (await jarvis.get(`/environments/broken${query}`, 'alice', 'text/html')).text()
  const logAt = async (query: string) =>
    /Log of the job">(.*?)<\/pre>/s.exec(await pageAt(query))![1]!.trim()
  const page = await pageAt('')
  assert.equal(page.match(/(?<=class="job-phase">)\w+/g), ['Container', 'Tools', 'Finish'])
  const link = /href="(\?step=\d+)#output"><strong>Run app/.exec(page)![1]!
  assert.is(await logAt(link), '== Run app\nno disk')
  assert.is(await logAt('?step=1'), '== Plan')
  assert.is(await logAt('?step=99'), await logAt(''))
})

environments('going back to a snapshot opens an approval', async ({ jarvis }) => {
  const page = await (await jarvis.get('/environments/web', 'alice', 'text/html')).text()
  const action = /clean, as built.*?action="(.*?)"/.exec(page)![1]!
  const answer = await jarvis.post(action, { as: 'alice', form: {} })
  assert.match(answer.headers.get('location')!, /^\/approvals\/\d+\/open$/)
  const seen = await (await jarvis.get('/environments/web', 'view', 'text/html')).text()
  assert.match(seen, 'clean, as built')
  assert.not.match(seen, action)
})

environments(
  'a snapshot of a person is listed first, and rolled back by name',
  async ({ jarvis }) => {
    const { vmid } = jarvis.environments!.named('web')
    await call(jarvis, 'guest_snapshot', { vmid, name: 'before-update' })
    const page = await (await jarvis.get('/environments/web', 'alice', 'text/html')).text()
    const [, action, snapshot] = /id="snapshots".*?action="(.*?)".*?value="(.*?)"/s.exec(page)!
    assert.equal([action, snapshot], [paths.guestAction(vmid!, 'rollback'), 'before-update'])
    const answer = await jarvis.post(action!, {
      as: 'alice',
      form: { snapshot: snapshot!, next: '/environments/web' },
    })
    assert.match(answer.headers.get('location')!, /^\/approvals\/\d+\/open/)
  },
)

environments('deleting opens an approval', async ({ jarvis }) => {
  const answer = await jarvis.post('/environments/web/destroy', { as: 'alice', form: {} })
  assert.is(answer.status, 307)
  assert.match(answer.headers.get('location')!, /^\/approvals\/\d+\/open$/)
})

environments('a file without an environment leads browsers to its editor', async ({ jarvis }) => {
  const answer = await jarvis.get('/environments/scratch', 'alice', 'text/html')
  assert.is(answer.headers.get('location'), '/environments/scratch/file')
  assert.is((await jarvis.get('/environments/scratch')).status, 404)
})

environments.run()
