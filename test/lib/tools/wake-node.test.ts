import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { AppError } from '../../../lib/base/errors.ts'
import { createBus } from '../../../lib/base/event-bus.ts'
import type { Events } from '../../../lib/base/events/types.ts'
import { silentLog } from '../../../lib/base/log.ts'
import { wakeOptions } from '../../../lib/cluster/wake-on-lan/mac-addresses.ts'
import type { WakeOptions, WakeTarget } from '../../../lib/cluster/wake-on-lan/magic-packet.ts'
import { createWaker } from '../../../lib/cluster/wake-on-lan/wake.ts'
import { createAuditLog } from '../../../lib/safety/audit/audit-log.ts'
import { createKillSwitch } from '../../../lib/safety/kill-switch.ts'
import { createToolExecutor } from '../../../lib/tools/execute.ts'
import type { ExecutorResult, ToolExecutorOptions } from '../../../lib/tools/types.ts'
import { fakeClock } from '../../support/clock.ts'
import { openTestDb } from '../../support/database.ts'
import { probed } from '../../support/incidents.ts'
import { createTestSafety } from '../../support/safety.ts'
import { calmEvening } from '../../support/snapshots.ts'

const mac = 'bc:24:11:2e:5f:01'
const alice = { kind: 'person', name: 'alice', scope: 'admin', from: '' } as const

/** What Proxmox answers for a node without a MAC address in its options. */
const askNode = async () => {
  throw new AppError('failed', 'No wake on LAN MAC address defined for the node')
}

const open = async () => {
  const clock = fakeClock()
  const db = await openTestDb()
  const bus = createBus<Events>((_, error) => {
    throw error
  })
  /** The nodes that are online; undefined = the cluster does not answer. */
  const world = { on: ['pve'] as string[] | undefined, quorate: true, isNear: true, hasSsh: false }
  const relayedBy: string[] = []
  const runOn = async (node: string) => {
    if (world.hasSsh) relayedBy.push(node)
    return world.hasSsh
  }
  const sent: (WakeTarget & WakeOptions)[] = []
  const status = async () => {
    if (!world.on) throw new AppError('unreachable', 'No node of the cluster answers.')
    return {
      cluster: { name: 'Home', quorate: world.quorate, nodes: 2, version: 4 },
      nodes: ['pve', 'agent1'].map((name, i) => ({
        name,
        nodeid: i + 1,
        online: world.on!.includes(name),
        local: i === 0,
        ip: `192.168.1.${60 + i}`,
      })),
    }
  }
  const stop = createKillSwitch({ db, clock, log: silentLog, bus })
  const macs = {
    of: (node: string) => (node === 'agent1' ? ({ mac, from: 'learned' } as const) : undefined),
    learn() {},
    known: () => ['pve', 'agent1'],
  }
  const wol = {
    reaches: () => world.isNear,
    wake: async (target: WakeTarget, options: WakeOptions = {}) => {
      sent.push({ ...target, ...options })
      return { to: '', port: 9 }
    },
  }
  const nodes = [{ name: 'agent1', address: '192.168.1.61:8006' }]
  const createTools = () =>
    createToolExecutor({
      safety: createTestSafety({ db, clock, snapshot: calmEvening }),
      home: {
        proxmox: {
          cluster: { status, tasks: async () => [] },
        } as unknown as ToolExecutorOptions['home']['proxmox'],
        ownToken: () => undefined,
        wake: createWaker({ askNode, runOn, macs, wol, nodes, settings: { port: 7 } }),
        cluster: {
          reportStatus() {},
          pollFast: () => () => {},
          snapshot: calmEvening,
          probes: probed({}),
          history: {} as ToolExecutorOptions['home']['cluster']['history'],
        },
      },
      stop,
      db,
      clock,
      log: silentLog,
      bus,
      auditLog: createAuditLog({ db, clock }),
    })
  const tools = createTools()
  const wake = (node: string) => tools.call({ tool: 'wake_node', args: { node }, caller: alice })
  return { clock, world, sent, relayedBy, stop, tools, createTools, wake, close: () => db.close() }
}

type Stage = Awaited<ReturnType<typeof open>>
const waking = suite<{ stage: Stage }>('wake-on-LAN')
waking.before.each(async (t) => {
  t.stage = await open()
})
waking.after.each(({ stage }) => {
  stage.tools.close()
  stage.close()
})

/** Advances the clock by seconds until the answer is there; fails after five minutes. */
const passing = async (
  { clock }: Stage,
  answer: Promise<ExecutorResult>,
): Promise<ExecutorResult> => {
  let told: ExecutorResult | undefined
  void answer.then((result) => {
    told = result
  })
  for (let s = 0; s < 300 && !told; s++) await clock.advance(1000)
  assert.ok(told, 'no answer in five minutes')
  return told
}

waking(
  'the call returns after 25 s, and the action fails if the node is not up within 3 min',
  async ({ stage }) => {
    const begun = stage.clock.now()
    const first = await passing(stage, stage.wake('agent1'))
    assert.equal([first.state, first.text], ['running', 'agent1 is being woken.'])
    assert.is(stage.clock.now() - begun, 25_000)
    assert.equal(stage.sent, [{ mac, address: '192.168.1.61', broadcast: undefined, port: 7 }])
    const action = () => stage.tools.action(first.id!)!
    await stage.clock.advance(150_000)
    assert.is(action().state, 'running')
    await stage.clock.advance(10_000)
    assert.is(action().state, 'failed')
    assert.is(
      action().text,
      'Wake-up of agent1 failed: the node is not online after 3 min. agent1 is offline.',
    )
    assert.is(stage.tools.last('node/agent1')?.id, first.id)
  },
)

waking('the action is done when the node has joined the cluster', async ({ stage }) => {
  const answer = stage.wake('agent1')
  await stage.clock.advance(8000)
  stage.world.on = ['pve', 'agent1']
  const told = await passing(stage, answer)
  assert.equal([told.state, told.text], ['done', 'Wake-up done: agent1 is online.'])
})

waking('from another network, a running node sends the packet', async ({ stage }) => {
  Object.assign(stage.world, { isNear: false, hasSsh: true })
  const answer = stage.wake('agent1')
  await stage.clock.advance(8000)
  stage.world.on = ['pve', 'agent1']
  assert.equal([(await passing(stage, answer)).state, stage.relayedBy], ['done', ['pve']])
})

waking(
  'a packet that cannot arrive gets no credit for a node that comes back',
  async ({ stage }) => {
    stage.world.isNear = false
    const answer = stage.wake('agent1')
    await stage.clock.advance(8000)
    stage.world.on = ['pve', 'agent1']
    const { id } = await passing(stage, answer)
    const { state, isInDoubt } = stage.tools.action(id!)!
    assert.equal([state, Boolean(isInDoubt)], ['failed', false])
  },
)

waking('waking needs neither quorum nor a reachable cluster', async ({ stage }) => {
  stage.world.quorate = false
  const answer = stage.wake('agent1')
  await stage.clock.advance(2000)
  assert.is(stage.sent.length, 1)
  stage.world.on = ['pve', 'agent1']
  assert.is((await passing(stage, answer)).state, 'done')

  stage.world.on = undefined
  const dark = stage.wake('agent1')
  await stage.clock.advance(2000)
  assert.is(stage.sent.at(-1)?.address, '192.168.1.61', 'from the configuration')
  stage.world.on = ['agent1']
  assert.is((await passing(stage, dark)).state, 'done')
})

waking('STOP ends the wait at once, and nothing is sent while it is active', async ({ stage }) => {
  const answer = stage.wake('agent1')
  await stage.clock.advance(4000)
  stage.stop.press({ by: 'bob', from: '' })
  await stage.clock.advance(0)
  const told = await answer
  assert.is(told.error?.kind, 'halted')
  assert.match(told.text, 'cancelled by STOP. agent1 is offline.')
  assert.is((await stage.wake('agent1')).error?.kind, 'halted')
  assert.is(stage.sent.length, 1)
})

waking(
  'after a restart the action is followed to its end without sending again',
  async ({ stage }) => {
    const first = await passing(stage, stage.wake('agent1'))
    stage.tools.close()
    await stage.clock.advance(5000)
    const next = stage.createTools()
    const over = next.recover()
    await stage.clock.advance(4000)
    assert.is(next.action(first.id!)?.state, 'running')
    stage.world.on = ['pve', 'agent1']
    await stage.clock.advance(4000)
    await over
    assert.equal([next.action(first.id!)?.state, stage.sent.length], ['done', 1])
    next.close()
  },
)

waking('impossible requests are refused with the next step', async ({ stage }) => {
  assert.is((await stage.wake('pve')).text, 'pve is already online.')
  stage.world.on = ['agent1']
  const nameless = await stage.wake('pve')
  assert.match(nameless.text, 'The MAC address of pve is unknown')
  assert.match(nameless.error?.next ?? '', 'pvenode config set --wakeonlan')
  stage.world.on = ['pve']
  const typo = await stage.wake('agnet1')
  assert.equal([typo.error?.kind, typo.error?.next], ['not-found', 'Did you mean agent1?'])
  stage.world.on = ['pve', 'agent1']
  assert.is((await stage.wake('agent1')).text, 'agent1 is already online.')
  assert.is((await stage.wake('../x')).error?.kind, 'invalid')
  assert.equal(stage.sent, [])
})

waking('the wake-on-LAN options of a node are parsed as Proxmox writes them', () => {
  const found = { mac, broadcast: undefined }
  assert.equal(wakeOptions('BC:24:11:2E:5F:01'), found)
  assert.equal(wakeOptions(`mac=${mac},bind-interface=vmbr0`), found)
  assert.equal(wakeOptions(`broadcast-address=10.0.0.255,mac=${mac}`), {
    mac,
    broadcast: '10.0.0.255',
  })
  for (const none of [undefined, '', 'bind-interface=vmbr0', 'mac=nonsense'])
    assert.is(wakeOptions(none), undefined)
})

waking.run()
