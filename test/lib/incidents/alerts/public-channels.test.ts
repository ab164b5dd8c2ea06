/** A channel of an earlier release may have a topic that is refused today. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createPublicChannels } from '../../../../lib/incidents/alerts/public-channels.ts'

test('its owner is told once, until the channel is changed', () => {
  const stored = new Map()
  const told = []
  const channels = ['alerts', 'jarvis-0123456789abcdef0123'].map((topic, id) => ({
    id,
    kind: 'ntfy',
    name: `phone ${id}`,
    settings: { server: 'https://ntfy.sh', topic },
  }))
  const { review, isPublic, forget } = createPublicChannels({
    load: (name) => stored.get(name),
    save: (name, value) => void stored.set(name, value),
    whyPublic: ({ settings }) => (settings.topic === 'alerts' ? 'It is short.' : undefined),
    tell: ({ name }) => void told.push(name),
  })
  review(channels)
  review(channels)
  assert.equal([told, isPublic(0), isPublic(1)], [['phone 0'], true, false])
  forget(0)
  assert.not.ok(isPublic(0))
})

test.run()
