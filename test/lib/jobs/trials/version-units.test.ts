/** Which units go back with a package, and so have their data compared first. */
import * as assert from 'uvu/assert'
import { listRunning, listUnits } from '../../../../lib/jobs/trials/versions/plan.ts'
import { test } from '../../../support/uvu.ts'

const services = [
  { kind: 'unit', name: 'shop.service', packages: [], libraries: ['shop', 'libssl3'] },
  { kind: 'unit', name: 'nginx.service', packages: ['nginx'], libraries: ['libssl3'] },
]
const list = (name: string, failing: string): string[] =>
  listUnits(
    {
      site: { changes: { surveyOf: () => ({ services }) } },
      guest: { ref: { kind: 'lxc', node: 'pve', vmid: 101 } },
      service: { kind: 'unit', name: failing },
    },
    [{ name, from: '2', to: '1' }],
  ).map((one) => one.name)

test('a failing unit of the owner goes back with the package of its program', () => {
  assert.equal(list('shop', 'shop.service'), ['shop.service'])
  assert.equal(list('nginx', 'nginx.service'), ['nginx.service'])
  assert.equal(list('libssl3', 'nginx.service'), [])
})

test('another unit that runs that program has its data compared, and is not restarted', () => {
  services.push({
    kind: 'unit',
    name: 'till.service',
    packages: [],
    libraries: ['shop'],
    runs: ['shop'],
  })
  assert.equal(list('shop', 'shop.service'), ['shop.service'])
  const request = {
    site: { changes: { surveyOf: () => ({ services }) } },
    guest: { ref: { kind: 'lxc', vmid: 101 } },
  }
  assert.equal(listRunning(request, [{ name: 'shop', from: '2', to: '1' }]), ['till.service'])
})

test.run()
