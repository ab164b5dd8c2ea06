/** Which deleted containers are created again, and how often. deleted-real.test.ts has the real Docker. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { hours, minutes } from '../../../../lib/base/clock.ts'
import { isSpent } from '../../../../lib/incidents/repairs/changes.ts'
import { deletedKind } from '../../../../lib/jobs/trials/deleted.ts'

const plan = (name: string, kind = 'container') => {
  const deleted = [
    { name: 'wiki', since: hours(72) },
    { name: 'retired', since: hours(1) },
    { name: 'db', since: hours(72) - minutes(1) },
  ]
  const services = ['wiki', 'proxy', 'retired', 'db'].map((name) => ({
    kind: 'container',
    name,
    image: { id: 'sha256:1', tag: name },
    startFile: 'a'.repeat(64),
  }))
  const site = {
    ssh: { exec: async () => ({ code: 0, stdout: 'end\n', stderr: '' }) },
    changes: { surveyOf: () => ({ services }) },
    applicationsOf: () => [{ services, deleted }],
  }
  const guest = { label: 'it', ref: { kind: 'lxc', node: 'pve', vmid: 100 } }
  return deletedKind.plan({ site, guest, service: { kind, name }, recreate: true })
}

test('a container that was deleted long before the outage stays away', async () => {
  assert.equal((await plan('wiki')).calls, ['create db', 'create wiki'])
})

test('the card says which data does not come back', async () => {
  assert.match((await plan('wiki')).summary, 'outside volumes')
})

test('a unit and an existing container are refused with the reason', async () => {
  assert.match(await plan('nginx.service', 'unit').catch(String), 'is not a Docker container')
  assert.match(await plan('proxy').catch(String), 'has not found proxy to be deleted')
})

test('a try with a lock file or a deleted container spends only itself', () => {
  const ways = [
    { service: 'wiki', recreate: true },
    { service: 'blog', recreate: true },
    { service: 'wiki', lock: '/a.lock' },
    { service: 'wiki', lock: '/b.lock' },
  ]
  for (const args of ways) {
    const spentSteps = [{ tool: 'change_revert', args }]
    assert.equal(
      ways.filter((way) => isSpent(way, { spentSteps })),
      [args],
    )
  }
})

test.run()
