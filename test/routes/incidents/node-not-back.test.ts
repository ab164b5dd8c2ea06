/** A node that goes down in order outside Jarvis: a shutdown and a reboot run the same task. */
import * as assert from 'uvu/assert'
import { minutes } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('a node that does not come back')

/** The simulated node is gone before its journal is read, unless the test tells Jarvis what that has said. */
const takeDown = async () => {
  const t = await openChecked(open, ['home'], { probes: 'all' })
  const { stage } = t
  const { node } = stage.world.guest(303)
  await stage.pass(minutes(1))
  const before = t.alerts().length
  const { proxmox } = stage.sites.home
  await proxmox.post(`/nodes/${node}/status`, { command: 'shutdown' }, { role: 'operate' })
  const listKinds = () =>
    stage.incidents
      .problemsOf(`node/${node}`)
      .map(({ kind }) => kind)
      .filter((kind) => kind === 'node.down' || kind === 'node.lost')
  return { ...t, node, listKinds, listNews: () => t.alerts().slice(before) }
}

test('one alert says that it may hang, nothing wakes it, and Keep stopped ends the matter', async () => {
  const { stage, alice, node, actions, listKinds, listNews } = await takeDown()
  await stage.pass(minutes(9))
  assert.equal([listKinds(), listNews()], [['node.down'], []])
  await stage.pass(minutes(11))
  assert.equal(
    listNews().map(({ subject }) => subject),
    [`${node} was shut down, or hangs in a reboot`],
  )
  assert.equal([listKinds(), actions()], [['node.lost'], []])
  const { id } = stage.incidents.active().find(({ kind }) => kind === 'node.lost')
  const page = await alice.ask(paths.incident(id), { headers: { accept: 'text/html' } })
  assert.match(await page.text(), 'aria-label="Keep stopped')
  await alice.post(paths.incidentAction(id, 'off'))
  await stage.pass(minutes(20))
  assert.equal([listKinds(), actions()], [['node.down'], []])
  assert.ok(stage.incidents.isTurnedOff('guest/303'))
  assert.equal(
    listNews().filter(({ subject }) => !subject.includes('hangs in a reboot')),
    [],
  )
})

test('a shutdown that its journal has proved stays without an alert', async () => {
  const { stage, node, until, listKinds, listNews } = await takeDown()
  const { cluster } = stage.sites.home
  await until(() => cluster.node(node).isGoingDown || cluster.node(node).planned)
  cluster.expectDown(node, 'shutdown')
  await stage.pass(minutes(25))
  assert.equal([listKinds(), listNews()], [['node.down'], []])
})

test.run()
