/** Orders for environments by word. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readEnvironmentOrder } from '../../../../lib/assistant/chat/intents/environment-orders.ts'

const orders = suite('orders for environments')
const choice = {
  files: [
    { name: 'dev-web', template: 'debian-13-standard' },
    { name: 'scratch', template: 'debian-13-standard' },
    { name: 'ubuntu-dev', template: 'ubuntu-24.04-standard' },
  ],
  taken: ['scratch'],
}
const create = (file: string, name: string, lifetime?: string) => ({
  tool: 'environment_create',
  args: { file, name, ...(lifetime && { lifetime }) },
})

for (const [message, call] of Object.entries({
  'give me a Debian box for two hours': create('scratch', 'scratch-2', '2h'),
  'Give me an Ubuntu container for 3 days.': create('ubuntu-dev', 'ubuntu-dev', '3d'),
  'create a dev-web environment called blog': create('dev-web', 'blog'),
  'I need a sandbox': create('scratch', 'scratch-2'),
  'Gib mir eine Umgebung für zwei Stunden': create('scratch', 'scratch-2', '2h'),
  'keep scratch one more day': {
    tool: 'environment_extend',
    args: { name: 'scratch', lifetime: '1d' },
  },
}))
  orders(message, () =>
    assert.equal(
      readEnvironmentOrder(message, () => choice),
      call,
    ),
  )

for (const message of [
  "don't give me a Debian box",
  'give me a Debian box for two hours if there is room',
  'give me a Fedora box',
  'give me a box for some hours',
  'should I give me a box?',
  'keep web one more day',
])
  orders(`not an order: ${message}`, () =>
    assert.is(
      readEnvironmentOrder(message, () => choice),
      undefined,
    ),
  )

orders.run()
