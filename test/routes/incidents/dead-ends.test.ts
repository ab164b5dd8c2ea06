/** From the dashboard to the fix, or to the reason why there is none, for every fault of the demo. */
import * as assert from 'uvu/assert'
import { type Ailment, ailments, setAilment } from '../../../lab/world/ailments.ts'
import { createCast } from '../../../lab/world/default-cluster.ts'
import { hours, minutes, seconds } from '../../../lib/base/clock.ts'
import type { PresentProblem } from '../../../lib/incidents/incidents.ts'
import { person } from '../../support/actions.ts'
import { alice } from '../../support/cast.ts'
import { browserOf, waitFor } from '../../support/people-on-stage.ts'
import type { Stage } from '../../support/stage.ts'
import { incidentOf, stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('no dead ends', { probes: 'all' })

/** The demo cluster without automatic repairs, and alice in her browser. */
const openDemo = async () => {
  const cast = (now: number) => createCast({ nodes: 4, guests: 7, now, seed: 1 })
  const stage = await open({ isIdle: true, cast })
  return { stage, ...(await browserOf(stage, stage.website().site)) }
}

type Demo = Awaited<ReturnType<typeof openDemo>>

/** The kinds among these that have no end in three clicks: list of incidents, incident, button. */
const deadEndsIn = async ({ read }: Demo, problems: PresentProblem[]): Promise<string[]> => {
  const dashboard = await read('/')
  const linked =
    dashboard + (dashboard.includes('href="/incidents"') ? await read('/incidents') : '')
  const found: string[] = []
  for (const { incident, kind, step } of problems) {
    const page = await read(`/incidents/${incident}`)
    // The page loads the list of what can be freed, with its button.
    const space = `/incidents/${incident}/space`
    const mayFree =
      page.includes(`hx-get="${space}"`) && (await read(space)).includes('class="space-free"')
    const hasEnd =
      mayFree || page.includes(`action="${step?.button?.path}`) || page.includes('class="why"')
    const isLinked = linked.includes(`href="/incidents/${incident}"`)
    if (!isLinked || !hasEnd || !page.includes('<dd><code>')) found.push(kind)
  }
  return found
}

/** Returns a function that lists what has gone wrong, or got worse, since this call. */
const newProblems = ({ incidents }: Stage) => {
  const stateOf = ({ id, severity }: PresentProblem) => `${id} ${severity}`
  const before = incidents.problems().map(stateOf)
  const byTime = /^(?:guest\.(?:old|no)-backup|storage\.filling|node\.hot)$/
  return () =>
    incidents.problems().filter((p) => !before.includes(stateOf(p)) && !byTime.test(p.kind))
}

/** These open no incident by themselves. */
const QUIET = [
  'guest-powered-off',
  'task-fails',
  'slow-node',
  'api-flaps',
  'backup-truncated',
  'update-breaks',
  'image-breaks',
  'service-hangs',
  'service-migrates',
  'firewall-drops',
]
/** Their targets are different faults. A sleeping or frozen VM is seen only by a check, as in buttons.test.ts. */
const EACH_TARGET: Record<string, RegExp> = {
  'service-dead': /^agent\//,
  'guest-halted': /^103\/(?!suspended|frozen)/,
}
/** Guests stay off after them. */
const LAST = ['node-down', 'no-quorum']

test('every fault leads to its fix or its reason in three clicks', async () => {
  const demo = await openDemo()
  const { stage } = demo
  const faults = stage.scenarios
    .list()
    .filter(({ name }) => !QUIET.includes(name) && name !== 'node-ails')
    .sort((a, b) => LAST.indexOf(a.name) - LAST.indexOf(b.name))
  const deadEnds: string[] = []
  for (const { name, targets } of faults) {
    const each = EACH_TARGET[name]
    for (const target of each ? targets.filter((one) => each.test(one)) : [targets[0]]) {
      const added = newProblems(stage)
      stage.scenarios.on(name, target)
      const isSeen = await waitFor(stage, () => added().length > 0)
      const found = isSeen ? await deadEndsIn(demo, added()) : ['no incident']
      deadEnds.push(...found.map((kind) => `${name} ${target}: ${kind}`))
      stage.scenarios.off(name)
      await stage.skip(minutes(1))
      // The last looks are judged in the next pass of the rules.
      await stage.pass(seconds(1))
      // The next daemon causes the same problem, and the next fault of a container would continue its incident.
      if (each || name === 'docker-crashed') await waitFor(stage, () => added().length === 0)
    }
  }
  assert.equal(deadEnds, [])
})

test('so does every fault that only a probe finds', async () => {
  const demo = await openDemo()
  const { stage } = demo
  const added = newProblems(stage)
  const all = Object.keys(ailments) as Ailment[]
  // On the same node, another fault would hide these.
  const apart = ['pool-errors', 'hang-forged']
  for (const ailment of all)
    setAilment(stage.world.node(apart.includes(ailment) ? 'agent1' : 'pve')!, ailment, true)
  await stage.skip(hours(6))
  await waitFor(stage, () => added().length >= all.length)
  assert.ok(
    added().length >= all.length,
    added()
      .map(({ id }) => id)
      .join('\n'),
  )
  assert.equal(await deadEndsIn(demo, added()), [])
  const rootDisk = added().find(({ kind }) => kind === 'node.disk')!
  assert.match(await demo.read(`/incidents/${rootDisk.incident}`), '/var/lib/vz/dump')
})

const approveAll = async (stage: Stage) => {
  for (const { id } of stage.safety.approvals.waiting()) {
    const by = { account: alice.name, session: 'desk' }
    const { approval, nonce } = await stage.tools.open(id, by)
    const given = { nonce, hash: approval.hash }
    await stage.tools.confirm(id, { caller: person, session: 'desk' }, given)
  }
}

test('the button of a row repairs the fault, and the incident ends', async () => {
  const { stage, ask, read } = await openDemo()
  const repair = async (fault: string, target: string, object: string, kind: string) => {
    const find = () =>
      stage.incidents
        .problemsOf(object)
        .find((p) => p.kind === kind && (p.severity !== 'info' || object === 'cluster'))
    stage.scenarios.on(fault, target)
    assert.ok(await waitFor(stage, () => find() !== undefined), target)
    const { incident } = find()!
    const action = find()!.step!.button!.path
    assert.match(await read('/incidents'), `action="${action}"`)
    if (object !== 'cluster') assert.match(await read('/'), `action="${action}"`)
    const answer = ask(action, { method: 'POST' })
    await stage.pass(seconds(2))
    assert.ok([303, 307].includes((await answer).status))
    const job = () => stage.runbooks.jobOf(incident)!
    while (job().state === 'running') {
      await stage.pass(seconds(2))
      await approveAll(stage)
    }
    assert.is(job().state, 'done', job().text)
    assert.ok(await stage.pass(minutes(4), () => !find()), `${target} is over`)
    return incident
  }
  await repair('backup-hangs', '103', 'guest/103', 'backup.stalled')
  assert.is(stage.world.guest(103)!.lock, undefined)
  await repair('node-ails', 'pve/root-full', 'node/pve', 'node.disk')
  await repair('node-ails', 'pve/pool-untrimmed', 'storage/pve/local-lvm', 'storage.full')
  await repair('node-ails', 'agent/ssh-passwords', 'cluster', 'ssh.passwords')

  const id = await repair('node-ails', 'agent1/docker-blocks', 'node/agent1', 'docker.blocks')
  assert.match(await read(`/incidents/${id}`), `action="/incidents/${id}/fix"`)
  const choose = async (state: string) => {
    await ask(`/incidents/${id}/fix`, { method: 'POST', body: new URLSearchParams({ state }) })
    assert.is(stage.safety.approvals.waiting().length, 1)
    await approveAll(stage)
    return stage.tools.last('service/agent1/vmbr0')?.text ?? ''
  }
  assert.match(await choose('permanent'), 'is in effect, and is set at boot')
  assert.match(await choose('undone'), 'is not in effect, and is not set at boot')
})

test('a stalled backup is reported after 30 minutes, with guest, step, commands and link', async () => {
  const { stage, read } = await openDemo()
  stage.scenarios.on('backup-hangs', '103')
  await stage.pass(seconds(1))
  await stage.skip(minutes(6))
  await stage.skip(minutes(24))
  assert.is(incidentOf(stage, 'backup.stalled'), undefined)
  await stage.skip(minutes(7))
  await stage.pass(seconds(10))
  const { id } = incidentOf(stage, 'backup.stalled')!
  const text = await read(`/incidents/${id}?as=text`)
  assert.match(text, /Backup of 103 \S+ has stalled while freezing its file systems/)
  assert.match(text, '  qm guest cmd 103 fsfreeze-thaw\n')
  const { repair, manual } = JSON.parse(await read(`/incidents/${id}?as=json`))
  assert.equal([repair, manual.why], ['Cancel backup', null])
  assert.match(manual.proxmox.url, /^https:\/\/[\d.]+:8006\/#v1:0:=qemu%2F103:4:::::=backup::$/)
})

test.run()
