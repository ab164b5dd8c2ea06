/** When runbooks wait, give way or give up, and when they come back. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { changesIn } from '../../../../cli/drills/judge.ts'
import { approveEverything } from '../../../../cli/drills/owner.ts'
import { hours, minutes, seconds } from '../../../../lib/base/clock.ts'
import { butler, person } from '../../../support/actions.ts'
import { approveCall } from '../../../support/run-job.ts'
import type { Stage } from '../../../support/stage.ts'
import { incidentOf, stageSuite } from '../../../support/stage.ts'

const { test: restraint, open } = stageSuite('restraint of runbooks', { probes: 'all' })

const START = 'POST /nodes/agent1/lxc/303/status/start'
/** A virtual machine that is not protected. */
const VM = 1000

const changes = (stage: Stage) => changesIn(stage.sent)
const jobsOf = ({ jobs }: Stage) => jobs.list({ kind: 'runbook' }).reverse()
const waitFor = async (stage: Stage, so: () => unknown) =>
  assert.ok(await stage.pass(minutes(3), () => Boolean(so())), `never: ${so}`)
const notesOn = (stage: Stage, kind: string) =>
  stage.incidents
    .entries(incidentOf(stage, kind)?.id ?? 0)
    .map(({ text }) => text)
    .join('\n')
const nextProbe = async (stage: Stage) => {
  await stage.skip(minutes(5))
  await stage.pass(seconds(20))
}

const openWithRequest = async () => {
  const stage = await open({ safety: { level: 2 } })
  stage.scenarios.on('guest-crashed', '303')
  await waitFor(stage, () => stage.safety.approvals.waiting()[0])
  return stage
}

restraint('the guests of a node that runs on without its network are started nowhere', async () => {
  const stage = await open({ safety: { level: 5 } })
  const { world, tools } = stage
  approveEverything(stage)
  const vm = world.guest(VM)!
  const node = world.node('agent')!
  world.move(vm, node)
  vm.disk.storage = world.storages.find((s) => s.type === 'nfs')!.name
  await stage.pass(seconds(15))
  node.mac = '00:00:00:00:00:00'
  world.lose(node)
  await waitFor(stage, () => jobsOf(stage)[0])
  assert.match(JSON.stringify(incidentOf(stage, 'node.lost')?.evidence), vm.name)
  for (const [tool, more] of [
    ['guest_start', {}],
    ['guest_migrate', { target: 'pve' }],
  ] as const) {
    const { state, error } = await tools.call({ tool, args: { vmid: VM, ...more }, caller: butler })
    assert.is(state, 'refused')
    assert.is.not(error?.kind, 'invalid')
  }
  for (let i = 0; i < 3; i++) await nextProbe(stage)
  assert.is(incidentOf(stage, 'node.lost')?.state, 'escalated')
  assert.equal(changes(stage), [])
})

restraint(
  'forged lines about a card and a backup start nothing, not even an own runbook',
  async () => {
    const stage = await open()
    stage.scenarios.on('node-ails', 'agent1/hang-forged')
    stage.world.note(stage.world.node('agent1')!, 'vzdump[4711]', 'ERROR: Backup of VM 303 failed')
    await nextProbe(stage)
    assert.match(notesOn(stage, 'network.hangs'), 'knows of no hang')
    const folder = join(stage.config.data, 'runbooks')
    mkdirSync(folder)
    writeFileSync(
      join(folder, 'mine.yaml'),
      'title: Restart\nproblem: network.hangs\nsteps: [{ tool: guest_reboot, args: { vmid: 303 } }]',
    )
    assert.ok(stage.runbooks.own()[0]?.runbook)
    await nextProbe(stage)
    assert.not.ok(incidentOf(stage, 'backup.failed'))
    assert.equal([jobsOf(stage), changes(stage)], [[], []])
  },
)

restraint('a mistyped name in repairs.off keeps the crashed guest off', async () => {
  const stage = await open({ off: ['start-geust'] })
  stage.scenarios.on('guest-crashed', '303')
  await waitFor(stage, () => incidentOf(stage, 'guest.crashed'))
  await stage.pass(seconds(40))
  assert.equal([jobsOf(stage), changes(stage)], [[], []])
})

restraint('a frozen machine waits for room, and is resumed once there is some', async () => {
  const stage = await open()
  stage.scenarios.on('storage-full', 'local')
  stage.scenarios.on('guest-halted', `${VM}/io-error`)
  await stage.pass(seconds(40))
  assert.match(notesOn(stage, 'guest.io-error'), 'would freeze again')
  assert.equal(changes(stage), [])
  stage.scenarios.off('storage-full')
  await waitFor(stage, () => !stage.world.guest(VM)!.states.at(-1)!.halt)
})

restraint('a frozen machine is resumed although its owner has just acted on it', async () => {
  const stage = await open()
  stage.scenarios.on('storage-full', 'local')
  stage.scenarios.on('guest-halted', `${VM}/io-error`)
  await waitFor(stage, () => incidentOf(stage, 'guest.io-error'))
  await stage.pass(seconds(40))
  const acting = approveCall(stage, 'guest_memory_raise', { vmid: VM })
  await waitFor(stage, () => stage.tools.last(`guest/${VM}`)?.endedAt)
  await acting
  stage.scenarios.off('storage-full')
  await waitFor(stage, () => !stage.world.guest(VM)!.states.at(-1)!.halt)
})

restraint('two incidents of one guest are mended one after the other', async () => {
  const stage = await open({ safety: { level: 1 } })
  stage.scenarios.on('task-fails', '303')
  const backup = stage.proxmox.guests.backup(stage.world.guest(303)!, { storage: 'cluster-backup' })
  await backup.then((task) => task.outcome)
  stage.scenarios.off('task-fails')
  await nextProbe(stage)
  stage.scenarios.on('guest-crashed', '303')
  await waitFor(
    stage,
    () => incidentOf(stage, 'guest.crashed') && incidentOf(stage, 'backup.failed'),
  )
  stage.safety.settings.set({ level: 4 }, person.name)
  await waitFor(stage, () => jobsOf(stage)[1]?.state === 'done')
  const [first, second] = jobsOf(stage)
  assert.is(first!.state, 'done')
  assert.ok(first!.endedAt! <= second!.startedAt)
})

restraint(
  'if the owner starts the guest meanwhile, the request ends and nothing runs twice',
  async () => {
    const stage = await openWithRequest()
    await stage.tools.call({ tool: 'guest_start', args: { vmid: 303 }, caller: person })
    await waitFor(stage, () => jobsOf(stage)[0]?.state === 'done')
    assert.equal([stage.safety.approvals.waiting(), changes(stage)], [[], [START]])
  },
)

restraint('a crash is repaired although the log of its node cannot be read at first', async () => {
  const stage = await open()
  stage.scenarios.on('service-dead', 'agent1/pveproxy')
  stage.scenarios.on('guest-crashed', '303')
  await stage.pass(seconds(30))
  assert.not.ok(incidentOf(stage, 'guest.crashed'))
  stage.scenarios.off('service-dead')
  await waitFor(stage, () => changes(stage).includes(START))
})

const vetoes = {
  denied: (stage: Stage) => stage.tools.deny(stage.safety.approvals.waiting()[0]!.id, person),
  cancelled: (stage: Stage) => stage.jobs.cancel(jobsOf(stage)[0]!.id, person),
  // `skip` moves the clock past the day for which an approval is open.
  'left unanswered': (stage: Stage) => stage.skip(hours(24)).then(() => stage.safety.sweep()),
}
for (const [how, veto] of Object.entries(vetoes))
  restraint(`a repair that the owner has ${how} is not tried again`, async () => {
    const stage = await openWithRequest()
    let alerts = 0
    stage.bus.on('incident.escalated', () => alerts++)
    await veto(stage)
    await stage.pass(seconds(20))
    assert.is(incidentOf(stage, 'guest.crashed')?.state, 'escalated')
    assert.equal([jobsOf(stage).length, stage.safety.approvals.waiting()], [1, []])
    assert.is(alerts, how === 'left unanswered' ? 1 : 0)
  })

restraint('a guest that crashes again is started again, with a new approval', async () => {
  const stage = await open({ safety: { level: 2 } })
  const approvals = approveEverything(stage)
  for (const i of [0, 1]) {
    stage.scenarios.on('guest-crashed', '303')
    await waitFor(stage, () => jobsOf(stage)[i]?.state === 'done')
    stage.scenarios.off('guest-crashed')
    await nextProbe(stage)
  }
  assert.equal([approvals.length, changes(stage)], [2, [START, START]])
})

restraint('a card that is proved to hang is cured unasked at level 3', async () => {
  for (const [ailment, cure] of [
    ['card-hangs', /^ethtool -K eno1/],
    ['card-stuck', /^setsid .* eno2$/],
  ] as const) {
    const stage = await open({ safety: { level: 3 } })
    const approvals = approveEverything(stage)
    stage.scenarios.on('node-ails', `agent1/${ailment}`)
    await nextProbe(stage)
    await waitFor(stage, () => jobsOf(stage)[0]?.state === 'done')
    assert.is(approvals.length, 0, ailment)
    assert.match(changes(stage).join('\n'), cure)
  }
})

restraint('a card that may only be idle is not reset if Jarvis may come through it', async () => {
  const stage = await open()
  stage.scenarios.on('node-ails', 'agent1/card-stuck')
  const own = { tool: 'link_reset', args: { node: 'agent1', card: 'eno1' }, caller: person }
  assert.match((await stage.tools.call(own)).text, 'may be the only way')
  const other = await stage.tools.call({ ...own, args: { node: 'agent1', card: 'eno3' } })
  assert.ok(other.approval, other.text)
})

restraint('nobody repeats a repair with the name and rights of another person', async () => {
  const stage = await open({ safety: { level: 1 } })
  stage.scenarios.on('guest-crashed', '303')
  await waitFor(stage, () => incidentOf(stage, 'guest.crashed'))
  stage.scenarios.on('task-fails', '303')
  const { id } = stage.runbooks.start(incidentOf(stage, 'guest.crashed')!.id, person)
  await waitFor(stage, () => jobsOf(stage)[0]?.state === 'failed')
  const bob = { ...person, name: 'bob', scope: 'operate' } as const
  assert.throws(() => stage.jobs.retry(id, bob), /in the name of/)
  stage.scenarios.off('task-fails')
  stage.jobs.retry(id, person)
  await waitFor(stage, () => jobsOf(stage)[0]?.state === 'done')
})

restraint('guests that crash together start three at a time', async () => {
  const stage = await open()
  const { world } = stage
  const node = world.node('pve')!
  const guests = world.guests.filter((g) => g.vmid >= VM).slice(0, 5)
  for (const guest of guests) world.move(guest, node)
  await stage.pass(seconds(15))
  const checks = { now: 0, most: 0 }
  const { dryRun } = stage.tools
  stage.tools.dryRun = (request) => {
    checks.most = Math.max(checks.most, ++checks.now)
    return dryRun(request).finally(() => checks.now--)
  }
  for (const guest of guests) {
    world.note(node, 'systemd[1]', `${guest.vmid}.scope: Failed with result 'signal'.`)
    world.kill(guest)
  }
  await waitFor(stage, () => jobsOf(stage).length === 5)
  assert.is(checks.most, 3)
})

restraint.run()
