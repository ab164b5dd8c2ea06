/** The pages of projects, over the simulated cluster. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createIntents } from '../../../lib/assistant/chat/intents.ts'
import { listProjects } from '../../../lib/assistant/chat/lookups/projects.ts'
import { targetsOf } from '../../../lib/workspaces/projects/scan/targets.ts'
import { createProjectStore } from '../../../lib/workspaces/projects/store.ts'
import * as schemas from '../../../routes/projects/schemas.ts'
import { fakeClock } from '../../support/clock.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'

const scan = async (jarvis: TestJarvis) => {
  const answer = await jarvis.post('/projects/scan', { as: 'alice', form: {} })
  return jarvis.jobs.ended(Number(answer.headers.get('location')?.split('/').at(-1)))
}
const registry = async (
  jarvis: TestJarvis,
  rest = '/registry.json',
  as: 'view' | 'operate' = 'operate',
) => schemas.registry().parse(await (await jarvis.get(`/projects${rest}`, as)).json())
const names = async (...args: Parameters<typeof registry>) =>
  (await registry(...args)).projects.map(({ name }) => name)
const idOf = async (jarvis: TestJarvis, name: string) =>
  (await registry(jarvis, `?q=${name}`)).projects[0]!.id

const test = suite<{ jarvis: TestJarvis }>('pages of projects')
test.before(async (t) => {
  t.jarvis = await openTestJarvis({ ssh: true })
  await scan(t.jarvis)
})
test.after(({ jarvis }) => jarvis.close())

test('a scan finds projects on nodes, in containers and on SSH hosts', async ({ jarvis }) => {
  const { projects } = await registry(jarvis)
  assert.equal([...new Set(projects.map(({ host }) => host.kind))].sort(), [
    'container',
    'host',
    'node',
  ])
  assert.is(projects.find(({ host }) => host.vmid === 303)?.backup, 'no')
  assert.match((await scan(jarvis)).text!, /^7 projects/)
  const page = await (await jarvis.get('/projects', 'alice', 'text/html')).text()
  assert.match(page, '3 uncommitted changes, 2 unpushed commits, not in any backup')
})

test('only root disks of guests with a backup, and listed folders, count as backed up', ({
  jarvis,
}) => {
  const settings = { ...jarvis.config.projects, backedUp: ['pve:/opt'], hosts: { 300: [] } }
  const backupOf = (id: string, path: string, snapshot = jarvis.cluster.snapshot()) =>
    targetsOf({ snapshot, sshHosts: [], environments: [] }, settings)
      .find(({ host }) => host.id === id)
      ?.backupOf({ path, isShared: false, isOnRootDisk: path !== '/data', changedAt: 0 })
  assert.equal([backupOf('node/pve', '/opt/a'), backupOf('node/pve', '/optics')], ['yes', 'no'])
  assert.equal([backupOf('guest/302', '/opt'), backupOf('guest/302', '/data')], ['yes', 'unknown'])
  assert.is(backupOf('guest/300', '/opt'), undefined, 'a host without roots is not scanned')
  const snapshot = jarvis.cluster.snapshot()
  const storages = snapshot.storages.map((one) => ({ ...one, condition: 'inactive' as const }))
  assert.is(backupOf('guest/303', '/opt', { ...snapshot, storages }), 'unknown')
})

test('searches names, languages and states', async ({ jarvis }) => {
  assert.equal(await names(jarvis, '?q=wiki&only='), ['family-wiki'])
  assert.equal(await names(jarvis, '?q=python+zigbee'), ['heating-rules'])
  assert.equal(await names(jarvis, '?only=unpushed'), ['cluster-scripts', 'photo-gallery'])
  assert.equal(await names(jarvis, '?q=%25'), [])
})

test('an unknown state is answered with the known ones', async ({ jarvis }) => {
  const answer = await jarvis.get('/projects?only=lost', 'view')
  assert.match(await answer.text(), 'expected uncommitted, unpushed')
})

test('the chat lists projects without a model, as text of others', ({ jarvis }) => {
  const ask = (question: string) =>
    createIntents().answer(question, {
      snapshot: jarvis.cluster.snapshot(),
      timeZone: 'UTC',
      listProjects: (risk) =>
        listProjects(
          createProjectStore({ db: jarvis.db, clock: fakeClock() }),
          jarvis.cluster.snapshot().now,
          risk,
        ),
    })
  assert.match(ask('list my projects')!.text, 'family-wiki on Home')
  const { text, tainted } = ask('which projects have unpushed commits?')!
  assert.equal(text.match(/(?<=^- )\S+/gm), ['cluster-scripts', 'photo-gallery'])
  assert.ok(tainted)
  assert.match(ask('any uncommitted work?')!.text, '1 project with uncommitted work')
  assert.match(ask('which projects have no backup?')!.text, 'Not known for 3 projects')
  assert.not.ok(ask('which projects have no unpushed commits?'))
})

test('a viewer neither reads nor searches READMEs', async ({ jarvis }) => {
  assert.equal(await names(jarvis, '?q=wiki+installation'), ['family-wiki'])
  assert.equal(await names(jarvis, '?q=wiki+installation', 'view'), [])
  assert.equal(await names(jarvis, '?q=wiki', 'view'), ['family-wiki'])
  const readme = async (as: 'view' | 'operate') =>
    schemas.details().parse(await (await jarvis.get('/projects/1', as)).json()).readme
  assert.match(await readme('operate'), 'installation')
  assert.is(await readme('view'), '')
})

test('"Open in an environment" writes one file that clones the remote', async ({ jarvis }) => {
  const open = async (name: string) =>
    jarvis.post(`/projects/${await idOf(jarvis, name)}/environment`, { as: 'alice', form: {} })
  assert.match((await open('photo-gallery')).headers.get('location')!, /\/file$/)
  const file = await (
    await jarvis.get((await open('photo-gallery')).headers.get('location')!)
  ).text()
  assert.match(file, "git clone -- 'https://git.example.com/home/photo-gallery.git' ~/app")
  assert.match(file, 'nodejs')
  assert.is((await open('fan-control')).status, 409)
})

test('the projects of a deleted container are gone', async ({ jarvis }) => {
  const { guests } = jarvis.lab.world
  guests.splice(
    guests.findIndex(({ vmid }) => vmid === 303),
    1,
  )
  await jarvis.cluster.refresh()
  await scan(jarvis)
  assert.equal(await names(jarvis, '?only=gone'), ['heating-rules'])
})

test.run()
