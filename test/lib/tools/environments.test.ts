/** Environments through the tools: what runs at once, what asks, and what is refused. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hours } from '../../../lib/base/clock.ts'
import { roleToApprove } from '../../../lib/tools/approvers.ts'
import { leaseActions } from '../../../lib/tools/environments/lease-actions.ts'
import { createEnvironmentStore } from '../../../lib/workspaces/environments/build/store.ts'
import { allow, call, callAllowed, person } from '../../support/actions.ts'
import { scenario } from '../../support/scenario.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

const tools = suite<{ jarvis: TestJarvis }>('tools for environments')
tools.before(async (t) => {
  t.jarvis = await openTestJarvis({ ssh: true })
  t.jarvis.environments!.files.list()
  const write = (name: string, text: string) =>
    writeFileSync(join(t.jarvis.folder, `environments/${name}.yaml`), text)
  write('small', 'platform: { template: debian-12 }\n')
  write('brief', 'extends: small\nlifetime: 2h\nat_end: delete\n')
  write('nested', 'extends: small\nplatform: { features: [nesting, keyctl] }\n')
})
tools.after(({ jarvis }) => jarvis.close())

/** Waits for the job that works on an environment. */
const ended = async ({ environments }: TestJarvis, name: string) => {
  const job = environments!.job({ name })!
  return environments!.ended(job.id)
}

tools(
  'a file becomes an environment, and a person deletes it with its VMID',
  async ({ jarvis }) => {
    const plan = await call(jarvis, 'environment_plan', { file: 'small', name: 'box' })
    assert.is(plan.state, 'done', plan.text)
    assert.match(plan.text, /POST \/nodes\/\w+\/lxc .*hostname=box/)
    const made = await call(jarvis, 'environment_create', { file: 'small', name: 'box' })
    assert.is(made.state, 'done', made.text)
    assert.match(made.text, /Build of box is (running|done).*\/jobs\/\d+/)
    assert.is((await ended(jarvis, 'box')).state, 'done')
    const { vmid } = jarvis.environments!.named('box')
    await jarvis.cluster.refresh()
    const list = await call(jarvis, 'environment_list', {})
    assert.match(list.text, new RegExp(`box \\(${vmid} on \\w+\\): running, 127\\.`))

    const asked = await call(jarvis, 'environment_destroy', { name: 'box' })
    assert.is(asked.state, 'needs-approval')
    assert.ok(jarvis.lab.world.guest(vmid!))
    const wrong = await allow(jarvis, asked.approval!.id, '1').catch((error) => error)
    assert.match(wrong.message, /VMID|type/i)
    const gone = await allow(jarvis, asked.approval!.id, String(vmid))
    assert.is(gone.state, 'done', gone.text)
    assert.is(jarvis.lab.world.guest(vmid!), undefined)
  },
)

tools('what deletes itself, or needs root of a node, asks first', async ({ jarvis }) => {
  for (const [file, reason] of Object.entries({
    brief: /deleted at the end of its lease/,
    nested: /keyctl=1 as root/,
  })) {
    const { verdict } = await jarvis.tools.dryRun({
      tool: 'environment_create',
      args: { file },
      caller: person,
    })
    assert.equal([verdict.tier, verdict.verdict], ['RED', 'ask'])
    assert.match(verdict.reason, reason)
  }
})

for (const [file, text, named] of [
  ['mailer', `on_start: [{ name: a, run: env, env: { K: "\${MAIL_KEY}" } }]`, 'mail-key'],
  ['agent', 'claude: { auth: env }', 'Anthropic'],
] as const)
  tools(`only an admin gives a secret to a container: ${named}`, async ({ jarvis }) => {
    writeFileSync(join(jarvis.folder, `environments/${file}.yaml`), `extends: small\n${text}`)
    const asked = await call(jarvis, 'environment_create', { file }, { as: person })
    assert.is(asked.state, 'needs-approval')
    const approval = jarvis.safety.approvals.find(asked.approval!.id)!
    assert.match(JSON.stringify(approval.plan), named)
    assert.is(roleToApprove(approval), 'admin')
  })

tools('an approval ends when a file that is extended changes', async ({ jarvis }) => {
  const parent = join(jarvis.folder, 'environments/parent.yaml')
  writeFileSync(parent, 'extends: brief')
  writeFileSync(join(jarvis.folder, 'environments/child.yaml'), 'extends: parent')
  const { approval } = await call(jarvis, 'environment_create', { file: 'child' }, { as: person })
  writeFileSync(parent, 'extends: brief\non_start: [{ name: a, run: env }]')
  const card = await jarvis.tools.open(approval!.id, { account: person.name, session: 'desk' })
  assert.is(card.approval.replaces, approval!.id)
  assert.is(jarvis.environments!.job({ name: 'child' }), undefined)
})

tools('an approval does not pass to a later environment of the same name', async ({ jarvis }) => {
  const environments = jarvis.environments!
  const settings = { ...environments.files.resolve('small'), name: 'twice' }
  const build = () => environments.ended(environments.create(settings, person).id)
  await build()
  const first = environments.named('twice')
  const { approval } = await call(jarvis, 'environment_destroy', { name: 'twice' }, { as: person })
  environments.forget(first)
  await build()
  assert.match(`${await allow(jarvis, approval!.id, `${first.vmid}`).catch(String)}`, /Type \d+/)
  assert.is(jarvis.safety.approvals.find(approval!.id)?.state, 'void')
  assert.ok(jarvis.lab.world.guest(environments.named('twice').vmid!))
})

tools('a reset needs an admin, like every rollback', () => {
  assert.is(roleToApprove({ tool: 'environment_reset' }), 'admin')
})

tools('an environment that Jarvis depends on is neither deleted nor reset', ({ jarvis }) => {
  const protection = { of: () => ({ label: 'dns', vital: true, why: ['it is the DNS server'] }) }
  for (const tool of ['environment_destroy', 'environment_reset']) {
    const { tier } = jarvis.safety.judge({
      ...{ tool, args: { name: 'dns' }, caller: person },
      targets: [{ kind: 'guest', id: '400' }],
      context: { ...jarvis.safety.policyContext(), quorate: true, protection } as never,
    })
    assert.is(tier, 'BLACK', tool)
  }
})

tools('features and the host key come through the node', async ({ jarvis }) => {
  await callAllowed(jarvis, 'environment_create', { file: 'nested' })
  assert.is((await ended(jarvis, 'nested')).state, 'done')
  const { vmid } = jarvis.environments!.named('nested')
  assert.is(jarvis.lab.world.guest(vmid!)!.own!.features, 'nesting=1,keyctl=1')
  const keys = JSON.stringify(jarvis.db.all('select * from ssh_host_keys'))
  assert.match(keys, /"nested-[^}]*through its node/)
  assert.not.match(keys, '"box-', 'that of the deleted environment is gone')
})

tools('a lease ends by the clock alone', async ({ jarvis }) => {
  const made = await callAllowed(jarvis, 'environment_create', { file: 'brief' })
  assert.is(made.state, 'done', made.text)
  assert.is((await ended(jarvis, 'brief')).state, 'done')
  await jarvis.cluster.refresh()
  const early = await call(jarvis, 'environment_expire', { name: 'brief' })
  assert.match(early.text, /has not ended/)
  const longer = await call(jarvis, 'environment_extend', { name: 'brief', lifetime: '1d' })
  assert.is(longer.state, 'done', longer.text)
  const { id, endsAt, createdAt, vmid } = jarvis.environments!.named('brief')
  assert.is(endsAt! - createdAt, hours(26), 'the day is added')

  createEnvironmentStore(jarvis.db).change(id, { endsAt: 2, warnedAt: 1 })
  await until(() => jarvis.cluster.guest(vmid!)?.condition === 'running')
  await jarvis.environments!.leases.check({ ...jarvis.alerts, ...leaseActions(jarvis.tools) })
  assert.is(jarvis.lab.world.guest(vmid!), undefined, jarvis.lines.join('\n'))
  assert.ok(jarvis.audit().some(({ who, what }) => who === 'leases' && /expire/.test(what)))
})

tools(
  'a deletion takes the backups of this environment on request, and none of another guest',
  async ({ jarvis }) => {
    await call(jarvis, 'environment_create', { file: 'small' }, { as: person })
    await ended(jarvis, 'small')
    const { vmid } = jarvis.environments!.named('small')
    const { volumes } = jarvis.lab.world.storage('cluster-backup')!
    const backup = (day: string, at: number, of = vmid) => {
      const saved = { ...jarvis.lab.world.guest(of) }
      const volid = `cluster-backup:backup/vzdump-lxc-${vmid}-${day}-02_00_00.tar.zst`
      return { ...volumes[0]!, volid, vmid: vmid!, at, saved }
    }
    const older = backup('2020_01_01', Date.parse('2020-01-01'))
    const foreign = backup('2026_12_02', scenario.clock.now(), 303)
    volumes.push(older, foreign, backup('2026_12_01', scenario.clock.now()))
    const args = { name: 'small', backups: 'delete' }
    const gone = await callAllowed(jarvis, 'environment_destroy', args, String(vmid))
    assert.is(gone.state, 'done', gone.text)
    assert.equal(
      jarvis.lab.world.storage('cluster-backup')!.volumes.filter((v) => v.vmid === vmid),
      [older, foreign],
    )
  },
)

tools('a container that a person made is adopted after its VMID was typed', async ({ jarvis }) => {
  const args = { vmid: 303, name: 'home' }
  const guest = jarvis.lab.world.guest(303)!
  assert.match(
    (await call(jarvis, 'environment_adopt', args)).text,
    'pool modify environments --vms 303',
  )
  guest.pool = 'environments'
  const asked = await call(jarvis, 'environment_adopt', args)
  const adopted = await allow(jarvis, asked.approval!.id, '303')
  assert.is(adopted.state, 'done', adopted.text)
  assert.ok(guest.tags.includes('jarvis'))
  assert.match(guest.description!, /^jarvis:env=home:/)
})

tools('a machine cannot continue a deletion that a person has cancelled', async ({ jarvis }) => {
  const environments = jarvis.environments!
  const { id } = await environments.destroy(environments.named('home'), person)
  jarvis.jobs.cancel(id, person)
  await environments.ended(id)
  assert.match((await call(jarvis, 'environment_retry', { name: 'home' })).text, 'new approval')
  assert.ok(jarvis.lab.world.guest(303))
})

tools.run()
