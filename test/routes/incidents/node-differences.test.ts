/** Faults whose cause lies outside their guest: in a file of the node, or in the network. */
import * as assert from 'uvu/assert'
import { insideOf, systemOf } from '../../../lab/world/insides.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { person } from '../../support/actions.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('causes outside a guest', { hasFiles: true })

/** `edits` has the age of each difference of the node (ms). */
const failStart = async (error: string, edits: Record<string, number>) => {
  const { stage, alerts, until } = await openChecked(open, ['adguard'], { probes: ['kernel'] })
  const { clock, world } = stage
  const node = world.node(world.guest(303).node)
  const { versions } = stage.sites.home.changes
  const { inspectionOf } = versions
  versions.inspectionOf = (key) =>
    key === `node/${node.name}` ? { baseline: { exists: true } } : inspectionOf(key)
  const power = (tool) => stage.tools.call({ tool, args: { vmid: 303 }, caller: person })
  await power('guest_shutdown')
  await stage.pass(minutes(1))
  const differences = Object.entries(edits).map(([path, agoMs]) => [
    path,
    { at: clock.now() - agoMs, readBy: path === '/etc/subuid' ? 'newuidmap' : undefined },
  ])
  systemOf(node).data = { ...systemOf(node).data, differences: Object.fromEntries(differences) }
  node.listStartErrors = async () => [`lxc_map_ids: 3708 ${error}`]
  await power('guest_start')
  await until(() => alerts().length > 0, minutes(2))
  const { step } = stage.incidents.problems().find(({ failedStart }) => failedStart)
  return { text: alerts()[0].text, button: step.button.text }
}

const NO_RANGE =
  'newuidmap failed to write mapping "newuidmap: uid range [0-9) -> [1-10) not allowed"'

test('the file that the failing program reads is the suspect, and no later edit', async () => {
  const edits = { '/etc/subuid': minutes(9), '/etc/motd': minutes(1) }
  const { text, button } = await failStart(NO_RANGE, edits)
  assert.match(text, /may be the cause: \/etc\/subuid on agent1 was changed/)
  assert.not.match(text, 'motd')
  assert.is(button, 'Put back /etc/subuid on agent1 and start the guest')
})

test('a file that the error names is the cause', async () => {
  const path = '/usr/share/lxc/config/common.conf'
  const { text, button } = await failStart(`Invalid line in "${path}"`, { [path]: minutes(1) })
  assert.match(text, `${path} on agent1 was changed`)
  assert.match(button, 'Put back common.conf on agent1')
})

test('with only its time against it, a file gets no main button', async () => {
  const { text, button } = await failStart('Out of luck: 7', { '/etc/motd': minutes(1) })
  assert.match(text, 'may be unrelated')
  assert.not.match(button, 'Put back')
})

test('a file with which the guest has started is no suspect', async () => {
  const { text } = await failStart(NO_RANGE, { '/etc/subuid': minutes(60 * 24 * 400) })
  assert.not.match(text, '/etc/subuid')
})

for (const [owner, says] of [
  [undefined, /is also used by another device, with the MAC address 02:00:00:00:00:07/],
  [303, /is also used by 303 homeassistant/],
  [302, /cannot be reached over the network/],
] as const)
  test(`a guest whose address the card of ${owner ?? 'a stranger'} answers for ${says.source}`, async () => {
    const { stage, alerts, until } = await openChecked(open, ['adguard'])
    const card = owner ? stage.sites.home.inventory.of(owner).macs[0] : '02:00:00:00:00:07'
    Object.assign(insideOf(stage.world.guest(302)), { firewall: 'outside', answeringCards: [card] })
    await until(() => alerts().length > 0)
    assert.match(`${alerts()[0].subject} ${alerts()[0].text}`, says)
  })

test.run()
