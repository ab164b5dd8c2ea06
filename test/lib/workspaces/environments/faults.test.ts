/** Builds that are disturbed: each goes on to its end, or is deleted without a trace. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createEnvironmentStore } from '../../../../lib/workspaces/environments/build/store.ts'
import { nameState, stateOf } from '../../../../lib/workspaces/environments/state.ts'
import {
  alice,
  openEnvironments,
  reach,
  settingsOf,
  succeed,
} from '../../../support/environments.ts'
import { scenario } from '../../../support/scenario.ts'
import { until } from '../../../support/until.ts'

type Opened = Awaited<ReturnType<typeof openEnvironments>>
const faults = suite<{ t: Opened }>('faults of builds')
faults.before.each(async (context) => {
  context.t = await openEnvironments({})
})
faults.after.each(({ t }) => t.close())

/** A simulated task that is stopped earlier leaves its lock, as a killed one does. */
const WORKER_STARTS_MS = 10
const CREATE = 'Create the container'
const STEPS = [
  'Plan',
  CREATE,
  'Start it',
  'Log in',
  'Install packages',
  'Save the clean state',
  'At start: serve',
]

/** Its packages differ by name, so that none is a clone of another. */
const create = ({ environments }: Opened, name: string, platform = {}) => {
  const file = {
    platform: { node: 'agent1', storage: 'nvme1', ...platform },
    provision: { packages: [name] },
    on_start: [{ name: 'serve', run: 'true' }],
  }
  return environments.create(settingsOf(name, file), alice)
}
const retry = (t: Opened, name: string, from?: string) =>
  succeed(t, t.environments.retry(t.environments.named(name), alice, from))
const destroy = (t: Opened, name: string) =>
  succeed(t, t.environments.destroy(t.environments.named(name), alice))
const made = ({ lab }: Opened) => lab.world.guests.filter((guest) => guest.keys !== undefined)

/** Starts one build for each step, all at once, and disturbs it as soon as that step has an effect. */
const inEachStep = (t: Opened, disturb: (name: string, job: number) => Promise<unknown>) =>
  Promise.all(
    STEPS.map(async (step, n) => {
      const name = `box-${n}`
      const { id } = create(t, name)
      await reach(t, id, step)
      if (step === CREATE) {
        await until(() => t.environments.named(name).vmid !== undefined)
        await scenario.pass(WORKER_STARTS_MS)
      }
      await disturb(name, id)
    }),
  )

faults('a build that is cancelled in any phase can go on', async ({ t }) => {
  await inEachStep(t, async (name, job) => {
    t.jobs.cancel(job, alice)
    const ended = await t.jobs.ended(job)
    assert.is(ended.state, 'cancelled')
    const state = stateOf(t.environments.named(name), ended, 'running', 0)
    if (state !== 'running') assert.is(nameState({ state, job: ended }), 'cancelled', name)
    await retry(t, name)
  })
  assert.is(made(t).length, STEPS.length, 'one container each')
})

faults('an environment can be deleted in any phase of its build', async ({ t }) => {
  await inEachStep(t, async (name, job) => {
    await destroy(t, name)
    assert.throws(() => t.jobs.retry(job, alice), /no longer exists/)
  })
  assert.equal([made(t), t.environments.list()], [[], []])
})

faults('a build that loses its node in each phase goes on when it is back', async ({ t }) => {
  const { jobs, lab, proxmox } = t
  const isBack = async () => {
    const { nodes } = await proxmox.cluster.status()
    await proxmox.nodes.storages('agent1')
    return nodes.every((node) => node.online)
  }
  const { id } = create(t, 'web')
  for (const step of ['Plan', 'Start it', 'Install packages', 'At start: serve']) {
    await reach(t, id, step)
    lab.scenarios.on('node-down', 'agent1', { settled: true })
    assert.is((await jobs.ended(id)).state, 'failed', step)
    lab.scenarios.off('node-down')
    await until(() => !lab.world.node('agent1')!.mute)
    for (let n = 0; !(await isBack().catch(() => false)); n++) assert.ok(n < 1000)
    jobs.retry(id, alice)
  }
  await succeed(t, jobs.find(id)!)
  assert.is(made(t).length, 1)
})

faults('a storage that is full, or fills up after the plan, leaves nothing', async ({ t }) => {
  const { id } = create(t, 'web')
  await reach(t, id, CREATE)
  t.lab.scenarios.on('storage-full', 'nvme1')
  assert.match((await t.jobs.ended(id)).text!, 'No space left')
  assert.match((await t.jobs.ended(create(t, 'api').id)).text!, 'nvme1 is full')
  assert.equal(made(t), [])
  t.lab.scenarios.off('storage-full')
  await retry(t, 'web')
})

faults('a name or a VMID that is taken is refused, and its owner is left alone', async ({ t }) => {
  t.lab.world.guest(303)!.tags = ['jarvis']
  const { id } = create(t, 'web', { vmid: 303 })
  assert.throws(() => create(t, 'web'), /There is an environment web already/)
  assert.match((await t.jobs.ended(id)).text!, 'There is a guest 303 already')
  // As after a request whose refusal never arrived.
  createEnvironmentStore(t.db).change(t.environments.named('web').id, { vmid: 303, node: 'pve' })
  await destroy(t, 'web')
  assert.ok(t.lab.world.guest(303), 'the tag alone makes no container ours')
})

faults('a VMID that another guest takes first is replaced by the next', async ({ t }) => {
  const { cluster } = t.proxmox
  const { nextid } = cluster
  const taken = [303]
  cluster.nextid = async () => taken.pop() ?? nextid()
  const { id } = await succeed(t, create(t, 'web'))
  assert.match(t.jobs.log(id).text, 'was taken in the meantime')
})

faults('a container that was deleted during its build is made again', async ({ t }) => {
  const { id } = create(t, 'web')
  await reach(t, id, 'Save the clean state')
  t.lab.world.remove(made(t)[0]!)
  assert.match((await t.jobs.ended(id)).text!, 'no longer exists')
  await retry(t, 'web', CREATE)
})

faults(
  'a lock without a task is named, and a failed deletion is never continued',
  async ({ t }) => {
    await succeed(t, create(t, 'web'))
    made(t)[0]!.lock = 'snapshot'
    const { id } = await t.environments.destroy(t.environments.named('web'), alice)
    assert.match((await t.jobs.ended(id)).text!, /pct unlock \d+/)
    assert.throws(() => t.jobs.retry(id, alice), /needs a new approval/)
  },
)

faults('a script that fails can be left out', async ({ t }) => {
  const provision = { scripts: [{ name: 'broken', run: 'exit 3' }] }
  const { id } = t.environments.create(
    settingsOf('web', { provision, network: { ipv4: '127.9.9.9/8' } }),
    alice,
  )
  assert.match((await t.jobs.ended(id)).text!, 'exit code 3')
  await succeed(t, t.jobs.skip(id, alice))
  assert.match(t.environments.named('web').address!, /^127\.0\./, 'the lab gives its own address')
})

faults.run()
