import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { listStarts } from '../../../../lib/jobs/trials/files/inspect.ts'

const path = '/srv/portainer/compose/3/stack.env'
const containerOf = (name, root) => ({
  kind: 'container',
  name,
  image: { tag: name },
  roots: [root],
})
const services = [
  containerOf('wiki', { scope: 'whole', path, isOfCompose: true }),
  containerOf('jarvis', { scope: 'whole', path, isOfCompose: true }),
  containerOf('portainer', { scope: 'top', path: '/srv/portainer' }),
]

const listStarted = (isOwnGuest) => {
  const site = { runsIn: () => isOwnGuest, changes: { surveyOf: () => ({ services }) } }
  const at = { site, guest: { ref: { kind: 'lxc', vmid: 100 } } }
  const written = { path, services: services.map(({ name }) => name) }
  return listStarts(at as never, [written]).map(({ name }) => name)
}

test('a file of a stack starts neither its manager nor the container of Jarvis', () => {
  assert.equal(listStarted(false), ['wiki', 'jarvis'])
  assert.equal(listStarted(true), ['wiki'])
})

test.run()
