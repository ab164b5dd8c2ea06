/** Builds of environments in the simulated cluster, where scripts are only played. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Permissions } from '../../../../lib/cluster/proxmox/types.ts'
import { wasReplaced } from '../../../../lib/workspaces/environments/build/find-container.ts'
import { placeBuild } from '../../../../lib/workspaces/environments/build/plan.ts'
import { templateSettingsOf } from '../../../../lib/workspaces/environments/build/template-steps.ts'
import {
  alice,
  explain,
  openEnvironments,
  reach,
  settingsOf,
  succeed,
} from '../../../support/environments.ts'

type Opened = Awaited<ReturnType<typeof openEnvironments>>
const builds = suite<{ t: Opened }>('environment builds')
builds.before.each(async (context) => {
  context.t = await openEnvironments({})
})
builds.after.each(({ t }) => t.close())

const file = {
  platform: { template: 'debian-12', tags: ['web'] },
  provision: { packages: ['git'], scripts: [{ name: 'hello', run: 'echo Hello' }] },
}
const web = settingsOf('web', file)
const build = async ({ environments, jobs }: Opened, settings = web) => {
  const job = await jobs.ended(environments.create(settings, alice).id)
  assert.is(job.state, 'done', explain(job))
  return environments.named(settings.name)
}

builds('a file becomes a container, which is deleted without a trace', async ({ t }) => {
  const { environments, jobs, lab } = t
  const made = await build(t)
  assert.ok(made.readyAt)
  const guest = lab.world.guest(made.vmid!)!
  assert.equal([...guest.tags].sort(), ['jarvis', 'web'])
  assert.match(jobs.log(environments.job(made)!.id).text, /^Hello$/m)

  const stopped = await jobs.ended(environments.stop(made, alice).id)
  assert.is(stopped.state, 'done', explain(stopped))
  const started = await jobs.ended(environments.start(made, alice).id)
  assert.is(started.state, 'done', explain(started))

  const { id } = await environments.destroy(made, alice)
  const deletion = await jobs.ended(id)
  assert.is(deletion.state, 'done', explain(deletion))
  assert.is(lab.world.guest(made.vmid!), undefined)
  assert.equal(environments.list(), [])
})

builds('the clean state is that of a stopped container, which runs afterwards', async ({ t }) => {
  const { vmid, node } = await build(t)
  const newestFirst = t.lab.tasks.on(node!).filter(({ id }) => id === String(vmid))
  assert.equal(newestFirst.map(({ type }) => type).slice(0, 3), [
    'vzstart',
    'vzsnapshot',
    'vzshutdown',
  ])
})

builds('a storage that takes no snapshots is not asked for one', async ({ t }) => {
  t.lab.world.storage('nvme1')!.type = 'lvm'
  const settings = settingsOf('web', { platform: { node: 'agent1', storage: 'nvme1' } })
  const { node, hasSnapshot } = await build(t, settings)
  assert.not.ok(hasSnapshot)
  assert.not.ok(t.lab.tasks.on(node!).some(({ type }) => type === 'vzsnapshot'))
  const { steps } = t.environments.job({ name: 'web' })!
  assert.ok(steps.some(({ text }) => text?.includes('takes no snapshots')))
})

builds('ten builds at once are linked clones of a prepared template', async ({ t }) => {
  const { environments, lab } = t
  await succeed(t, environments.create(templateSettingsOf(web), alice, { isTemplate: true }))
  const { vmid } = environments.named('web')
  assert.ok(lab.world.guest(vmid!)!.isTemplate)
  const { calls } = await environments.plan(settingsOf('api', file))
  assert.match(calls[0]!, new RegExp(`/lxc/${vmid}/clone hostname=api .*pool=environments$`))
  const all = Array.from({ length: 10 }, (_, n) => settingsOf(`box-${n}`, file))
  const ended = await Promise.all(all.map((one) => succeed(t, environments.create(one, alice))))
  for (const { id } of ended) assert.match(t.jobs.log(id).text, 'create linked clone')
  assert.is(new Set(environments.list().map((e) => e.vmid)).size, 11)
  const other = await environments.plan(settingsOf('other', { provision: { packages: ['ed'] } }))
  assert.is(other.placement.source, undefined, 'other settings are built anew')
})

builds('a build with secrets never becomes a template', () => {
  const scripts = [{ name: 'login', run: 'true', env: { T: `\${TOKEN}` } }]
  assert.throws(() => templateSettingsOf(settingsOf('web', { provision: { scripts } })), /secrets/)
})

builds('the second environment from the same settings is a copy of the first', async ({ t }) => {
  const first = await build(t)
  const second = await build(t, settingsOf('api', file))
  const steps = t.environments.job(second)!.steps
  const texts = Object.fromEntries(steps.map((s) => [s.name, s.text]))
  assert.match(texts['Create the container']!, /a copy of web$/)
  assert.is(texts['Install packages'], 'copied')
  const { description, tags } = t.lab.world.guest(second.vmid!)!
  assert.is(description!.split('\n')[0], `jarvis:env=api:${second.id}`)
  assert.equal([...tags].sort(), ['jarvis', 'web'])
  await t.jobs.ended((await t.environments.destroy(second, alice)).id)
  assert.ok(t.lab.world.guest(first.vmid!), 'the original stays')
  assert.not.ok(await wasReplaced(t, first), 'its lease can still end')
})

builds('a container that lost a mark of ownership is left alone', async ({ t }) => {
  const { environments, jobs, lab } = t
  const made = await build(t)
  const guest = lab.world.guest(made.vmid!)!
  const destroy = async () => jobs.ended((await environments.destroy(made, alice)).id)
  guest.tags = ['web']
  assert.match((await destroy()).text!, /lacks the tag jarvis/)
  guest.tags = ['jarvis']
  const { description } = guest
  guest.description = 'Mine now'
  assert.match((await destroy()).text!, /lacks the line of this environment in its notes/)
  assert.ok(lab.world.guest(made.vmid!), 'it still exists')
  guest.description = description
  assert.is((await destroy()).state, 'done')
})

builds('a container that was deleted in Proxmox leaves an environment to forget', async ({ t }) => {
  const { environments, jobs, lab } = t
  const made = await build(t)
  lab.world.remove(lab.world.guest(made.vmid!)!)
  const start = await jobs.ended(environments.start(made, alice).id)
  assert.match(start.text!, /no longer exists/)
  const { id } = await environments.destroy(made, alice)
  assert.is((await jobs.ended(id)).state, 'done')
  assert.equal(environments.list(), [])
})

builds('a plan that fits nowhere says why', async ({ t }) => {
  const { environments, lab } = t
  const reject = async (platform: Record<string, unknown>, text: RegExp) => {
    const error = await environments.plan(settingsOf('x', { platform })).catch((e) => e)
    assert.match(error.message, text)
  }
  await reject({ template: 'debian-99' }, /no template debian-99/)
  await reject({ node: 'nowhere' }, /there is no node nowhere/)
  await reject({ node: 'agnet1' }, /did you mean agent1\?$/)
  await reject({ node: 'AGENT1', storage: 'nowhere' }, /environment: agent1: /)
  await reject({ template: 'debian-12', storage: 'nowhere' }, /no storage nowhere/)
  assert.is(lab.world.guests.filter((g) => g.keys !== undefined).length, 0)
})

builds('a build that was killed in any step ends like an undisturbed one', async ({ t }) => {
  const job = t.environments.create(web, alice)
  const names = job.steps.map((s) => s.name)
  const killed: string[] = []
  for (let at = 0; at < names.length; at++) {
    if ((await reach(t, job.id, names[at]!)) === 'running') killed.push(names[at]!)
    Object.assign(t, await t.restart())
  }
  const ended = await t.jobs.ended(job.id)
  assert.is(ended.state, 'done', explain(ended))
  assert.ok(killed.length >= names.length - 2, `killed only in ${killed}`)
  assert.is(t.lab.world.guests.filter((g) => g.keys !== undefined).length, 1, 'one container')
})

builds('an SDN network that the token may not use is refused by the plan', async ({ t }) => {
  const planned = async (network: object, more: Permissions, vnets?: Promise<unknown>) => {
    const proxmox = {
      ...t.proxmox,
      get: () => vnets ?? Promise.resolve([{ type: 'vnet', vnet: 'guests', zone: 'home' }]),
      permissions: async () => ({ ...(await t.proxmox.permissions('environments')), ...more }),
    }
    const services = { proxmox, store: { list: () => [] } } as never
    return placeBuild(services, settingsOf('web', { ...file, network }), false).then(
      () => 'placed',
      (error) => `${error.message} ${error.next}`,
    )
  }
  const use = { 'SDN.Use': true }
  assert.match(
    await planned({ bridge: 'guests' }, {}),
    /lacks SDN.Use .* pveum acl modify \/sdn\/zones\/home\/guests --users envs@pve .*PVESDNUser/,
  )
  assert.is(await planned({ bridge: 'guests' }, { '/sdn/zones/home': use }), 'placed')
  const vlan = { '/sdn/zones/home/guests/20': use }
  assert.is(await planned({ bridge: 'guests', vlan: 20 }, vlan), 'placed')
  assert.match(await planned({ bridge: 'guests', vlan: 30 }, vlan), '/sdn/zones/home/guests/30')
  assert.is(await planned({ bridge: 'lan' }, {}), 'placed', 'a plain bridge')
  const withoutSdn = Promise.reject(new Error('501'))
  withoutSdn.catch(() => {})
  assert.is(await planned({ bridge: 'lan' }, {}, withoutSdn), 'placed')
})

builds.run()
