import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { joinContainers } from '../../../views/checks/containers.ts'

const check = {
  name: 'Wiki',
  guest: '103',
  is: 'up',
  status: 'up',
  source: { check: { port: 80 } },
}
const container = { name: 'wiki-1', guest: '103', host: 'apps', state: 'running', ports: [80] }
const join = (checks, containers) =>
  joinContainers(checks, containers, { now: 0, timeZone: 'UTC' }).map(
    ({ name, is }) => `${name} ${is}`,
  )

test('a check shares its row only with its own container', () => {
  assert.equal(join([check], [container]), ['Wiki up'])
  assert.equal(join([check], [{ ...container, guest: '104' }]), ['Wiki up', 'wiki-1 up'])
})

test('a passing check does not hide an unhealthy container', () => {
  assert.equal(join([check], [{ ...container, health: 'unhealthy' }]), ['Wiki retrying'])
})

test.run()
