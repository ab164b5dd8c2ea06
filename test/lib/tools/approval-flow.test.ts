/** Approvals from the request of a machine to the action and its report. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { ToolRequest } from '../../../lib/tools/types.ts'
import { alice, bob } from '../../support/cast.ts'
import { type Given, openTestJarvis, stateIn, type TestJarvis } from '../../support/test-jarvis.ts'

const requester = suite<{ jarvis: TestJarvis }>('approval flow')
requester.after.each((t) => t.jarvis?.close())

const open = async (t: { jarvis: TestJarvis }, given: Given = {}) => {
  t.jarvis = await openTestJarvis({ probes: 'all', ...given })
  return t.jarvis
}

const butler = {
  kind: 'machine',
  name: 'butler',
  scope: 'operate',
  from: '192.168.1.9',
  token: { id: '7' },
} as const
const person = {
  kind: 'person',
  name: alice.name,
  scope: 'admin',
  from: '192.168.1.20',
  approvesAfter: 0,
} as const
const atDesk = { account: alice.name, session: 'desk' }

const shutdown = (vmid: number, more: Partial<ToolRequest> = {}): ToolRequest => ({
  tool: 'guest_shutdown',
  args: { vmid },
  caller: butler,
  ...more,
})

/** 302 resolves names, so shutting it down is RED. */
const withDns = { safety: { unmarked: [] } }

const allow = async ({ tools }: TestJarvis, id: number, typed?: string) => {
  const { approval, nonce } = await tools.open(id, atDesk)
  return tools.confirm(
    id,
    { caller: person, session: 'desk' },
    { nonce, hash: approval.hash, typed },
  )
}

requester(
  "a machine's request waits for approval; the machine is told the outcome once",
  async (t) => {
    const jarvis = await open(t, withDns)
    const asked = await jarvis.tools.call(shutdown(302, { reason: 'it eats\nmemory' }))
    assert.is(asked.state, 'needs-approval')
    assert.match(asked.text, /302 adguard is waiting for approval\. .*DNS server/)
    assert.equal(jarvis.writes, [])
    const row = jarvis.safety.approvals.find(asked.approval!.id)!
    assert.equal(
      [row.tier, row.rule, row.askedBy, row.reason],
      ['RED', 'protection', 'butler', 'it eats memory'],
    )
    assert.is(
      (await jarvis.tools.call(shutdown(302))).approval?.id,
      row.id,
      'one row while it is open',
    )

    const done = await allow(jarvis, row.id)
    assert.is(done.state, 'done', done.text)
    assert.is(stateIn(jarvis.lab, 302), 'stopped')
    const action = jarvis.tools.action(done.id!)!
    assert.equal(
      [action.who, action.askedBy, action.approval, action.tier],
      ['alice', 'butler', row.id, 'RED'],
    )

    const heard = await jarvis.tools.call(shutdown(302))
    assert.equal([heard.state, heard.id], ['done', done.id])
    const anew = await jarvis.tools.call(shutdown(302))
    assert.equal([anew.state, anew.error?.details?.rule], ['refused', 'state'])
    assert.is(jarvis.writes.length, 1)
    assert.equal(jarvis.kinds(), [
      'approval.requested',
      'action.started',
      'action.finished',
      'approval.ended',
    ])
    const auditLog = jarvis.audit()
    assert.equal(
      auditLog.map((a) => [a.who, a.verdict, a.approval]),
      [
        ['butler', 'ask', row.id],
        ['butler', 'ask', row.id],
        ['alice', 'run', row.id],
        ['alice', 'run', row.id],
        ['butler', 'refuse', undefined],
      ],
    )
  },
)

requester('a click of a person needs approval for RED, not for YELLOW', async (t) => {
  const jarvis = await open(t, withDns)
  assert.is((await jarvis.tools.call(shutdown(302, { caller: person }))).state, 'needs-approval')
  assert.is((await jarvis.tools.call(shutdown(303, { caller: person }))).state, 'done')
})

requester('two confirmations at the same time run one action', async (t) => {
  const jarvis = await open(t, withDns)
  const { approval } = await jarvis.tools.call(shutdown(302))
  const card = await jarvis.tools.open(approval!.id, atDesk)
  const answer = { nonce: card.nonce, hash: card.approval.hash }
  const both = await Promise.allSettled(
    [1, 2].map(() =>
      jarvis.tools.confirm(approval!.id, { caller: person, session: 'desk' }, answer),
    ),
  )
  assert.equal(both.map((b) => b.status).sort(), ['fulfilled', 'rejected'])
  assert.is(jarvis.writes.length, 1)
})

requester('a denied request is not run, and the machine is told who denied it', async (t) => {
  const jarvis = await open(t, withDns)
  const { approval } = await jarvis.tools.call(shutdown(302))
  assert.throws(() => jarvis.tools.deny(approval!.id, butler), /Only a person/)
  jarvis.tools.deny(approval!.id, person)
  const told = await jarvis.tools.call(shutdown(302))
  assert.is(told.state, 'refused')
  assert.match(told.text, /alice denied/)
  assert.is((await jarvis.tools.call(shutdown(302))).state, 'needs-approval', 'a new request')
  assert.equal(jarvis.writes, [])
})

requester('the end of one’s own question is not logged as a denial', async (t) => {
  const jarvis = await open(t, withDns)
  for (const caller of [person, butler]) {
    const { approval } = await jarvis.tools.call(shutdown(302, { caller }))
    jarvis.tools.deny(approval!.id, person)
  }
  const refusals = jarvis.audit().filter(({ verdict }) => verdict === 'refuse')
  assert.equal(refusals.map(({ reason }) => reason).sort(), [
    'alice denied it.',
    'alice did not confirm it.',
  ])
})

requester('nothing runs if the target has changed since the card was opened', async (t) => {
  const jarvis = await open(t, withDns)
  const { approval } = await jarvis.tools.call(shutdown(302))
  const card = await jarvis.tools.open(approval!.id, atDesk)
  jarvis.lab.world.guest(302)!.lock = 'backup'
  const answer = { nonce: card.nonce, hash: card.approval.hash }
  const confirm = () =>
    jarvis.tools.confirm(approval!.id, { caller: person, session: 'desk' }, answer)
  await confirm().then(
    () => assert.unreachable(),
    (error) => assert.match(error.message, /locked \(backup\)/),
  )
  assert.equal(jarvis.writes, [])
})

requester('nothing runs if the last reading before the action shows another target', async (t) => {
  const jarvis = await open(t, withDns)
  const { approval } = await jarvis.tools.call(shutdown(302))
  const { guests } = jarvis.proxmox
  const { status } = guests
  let readings = 0
  // Reads: opening the card, and the confirmation, whose reading the action uses.
  guests.status = (ref) => {
    readings += 1
    if (readings === 2) jarvis.lab.world.guest(302)!.name = 'somebody-else'
    return status(ref)
  }
  const { code } = await allow(jarvis, approval!.id).catch((thrown) => thrown)
  assert.equal([code, readings, jarvis.writes], ['plan-changed', 2, []])
  assert.is(jarvis.safety.approvals.find(approval!.id)?.state, 'void')
})

requester(
  'a machine can neither open nor confirm an approval, with any kind of access',
  async (t) => {
    const jarvis = await open(t, withDns)
    const { approval } = await jarvis.tools.call(shutdown(302))
    const { nonce, approval: row } = await jarvis.tools.open(approval!.id, atDesk)
    const machine = { ...person, ...butler, name: alice.name, scope: 'admin' } as const
    await jarvis.tools
      .confirm(row.id, { caller: machine, session: 'desk' }, { nonce, hash: row.hash })
      .then(
        () => assert.unreachable(),
        (error) => assert.is(error.kind, 'forbidden'),
      )
    assert.equal(jarvis.writes, [])
  },
)

requester(
  'another account, another session or other arguments cannot use the approval',
  async (t) => {
    const jarvis = await open(t, withDns)
    const { approval } = await jarvis.tools.call(shutdown(302))
    const id = approval!.id
    const { nonce, approval: row } = await jarvis.tools.open(id, atDesk)
    const tries = [
      { caller: { ...person, name: bob.name }, session: 'desk', answer: { nonce, hash: row.hash } },
      { caller: person, session: 'phone', answer: { nonce, hash: row.hash } },
      { caller: person, session: 'desk', answer: { nonce: 'f'.repeat(32), hash: row.hash } },
      { caller: person, session: 'desk', answer: { nonce, hash: 'f'.repeat(64) } },
    ]
    for (const { answer, ...who } of tries)
      await jarvis.tools.confirm(id, who, answer).then(
        () => assert.unreachable(),
        (error) => assert.is(error.kind, 'conflict'),
      )
    assert.equal(jarvis.writes, [])
  },
)

requester('without quorum no approval can be opened', async (t) => {
  const jarvis = await open(t, withDns)
  const { approval } = await jarvis.tools.call(shutdown(302))
  jarvis.lab.scenarios.on('no-quorum', undefined, { settled: true })
  await jarvis.tools.open(approval!.id, atDesk).then(
    () => assert.unreachable(),
    (error) => assert.match(error.message, /no quorum/),
  )
})

requester(
  'STOP ends pending approvals, and nothing can be confirmed while it is active',
  async (t) => {
    const jarvis = await open(t, withDns)
    const { approval } = await jarvis.tools.call(shutdown(302))
    const card = await jarvis.tools.open(approval!.id, atDesk)
    jarvis.stop.press({ by: 'alice', from: '' })
    await jarvis.tools
      .confirm(
        approval!.id,
        { caller: person, session: 'desk' },
        { nonce: card.nonce, hash: card.approval.hash },
      )
      .then(
        () => assert.unreachable(),
        (error) => assert.is(error.kind, 'halted'),
      )
    assert.equal(jarvis.writes, [])
  },
)

requester(
  'levels decide what a machine may do by itself and what it is told otherwise',
  async (t) => {
    const jarvis = await open(t)
    const at = async (level: 1 | 2 | 3 | 4 | 5) => {
      jarvis.safety.settings.set({ level }, 'alice')
      const { state, error } = await jarvis.tools.call(shutdown(303))
      return [state, error?.details?.rule]
    }
    assert.equal(await at(1), ['refused', 'level'])
    assert.equal(await at(2), ['needs-approval', undefined])
    assert.equal(await at(3), ['needs-approval', undefined])
    assert.equal(await at(4), ['done', undefined])
  },
)

requester('read-only mode refuses changes by everybody, persons included', async (t) => {
  const jarvis = await open(t, { safety: { readOnly: true } })
  for (const caller of [butler, person]) {
    const { error } = await jarvis.tools.call(shutdown(303, { caller }))
    assert.is(error?.details?.rule, 'read-only')
  }
})

requester('limits apply to machines, not to persons', async (t) => {
  const jarvis = await open(t)
  const limits = jarvis.safety.settings.get().limits
  jarvis.safety.settings.set({ limits: { ...limits, perTarget: 1, sameActions: 1 } }, 'alice')
  assert.is((await jarvis.tools.call(shutdown(303))).state, 'done')
  const start = { tool: 'guest_start', args: { vmid: 303 } }
  const second = await jarvis.tools.call({ ...start, caller: butler })
  assert.equal([second.state, second.error?.kind], ['refused', 'busy'])
  assert.is((await jarvis.tools.call({ ...start, caller: person })).state, 'done')
})

requester('the number of pending approvals per machine is limited', async (t) => {
  const jarvis = await open(t)
  const snapshot = (name: string) =>
    jarvis.tools.call({ tool: 'guest_snapshot', args: { vmid: 303, name }, caller: butler })
  jarvis.safety.settings.set({ level: 3 }, 'alice')
  for (let n = 1; n <= 20; n++) assert.is((await snapshot(`s${n}`)).state, 'needs-approval')
  const more = await snapshot('s21')
  assert.equal([more.state, more.error?.kind], ['refused', 'busy'])
  assert.match(more.text, /20 requests by butler/)
  assert.is((await snapshot('s7')).state, 'needs-approval', 'the same request does not count again')
  jarvis.tools.deny(1, person)
  assert.is((await snapshot('s21')).state, 'needs-approval')
})

requester('parallel calls of a machine meet the same limit as calls in sequence', async (t) => {
  const jarvis = await open(t)
  const limits = jarvis.safety.settings.get().limits
  jarvis.safety.settings.set({ limits: { ...limits, perTool: 1 } }, 'alice')
  const both = await Promise.all([303, 302].map((vmid) => jarvis.tools.call(shutdown(vmid))))
  assert.equal(both.map((r) => r.error?.details?.rule ?? r.state).sort(), ['done', 'rate'])
  assert.is(jarvis.writes.length, 1)
})

requester(
  'a setting changed while the votes are being read applies to the waiting action',
  async (t) => {
    const jarvis = await open(t)
    const { cluster, guests } = jarvis.proxmox
    const { status: votes } = cluster
    const { status: guest } = guests
    let found = false
    guests.status = (ref) =>
      guest(ref).finally(() => {
        found = true
      })
    cluster.status = (options) => {
      if (found) jarvis.safety.settings.set({ readOnly: true }, 'alice')
      return votes(options)
    }
    const { error } = await jarvis.tools.call(shutdown(303))
    assert.is(error?.details?.rule, 'read-only')
    assert.equal(jarvis.writes, [])
  },
)

requester('after three failed actions machines are limited to read-only tools', async (t) => {
  const jarvis = await open(t)
  for (const vmid of [303, 302, 300]) {
    jarvis.lab.scenarios.on('task-fails', String(vmid))
    // One token would be tainted by the text of the first failure.
    const caller = { ...butler, token: { id: `token of ${vmid}` } }
    const { state } = await jarvis.tools.call({ ...shutdown(vmid), caller })
    if (vmid !== 300) assert.is(state, 'failed')
  }
  jarvis.safety.limits.started({ caller: 'x', tool: 'x', tier: 'YELLOW', targets: [] })
  jarvis.safety.limits.failed(3)
  assert.is(jarvis.safety.level(), 1)
  const { error } = await jarvis.tools.call({
    tool: 'guest_start',
    args: { vmid: 100 },
    caller: butler,
  })
  assert.is(error?.details?.rule, 'level')
})

requester(
  'repeated forbidden calls limit a machine to read-only tools, but not a person',
  async (t) => {
    const jarvis = await open(t)
    const never = { tool: 'service_restart', args: { node: 'agent1', service: 'corosync' } }
    for (const caller of [person, person, butler]) {
      assert.is((await jarvis.tools.call({ ...never, caller })).error?.kind, 'forbidden')
      assert.is(jarvis.safety.level(), 4)
    }
    await jarvis.tools.call({ ...never, caller: butler })
    assert.is(jarvis.safety.level(), 1)
  },
)

requester('a dry run reports everything and changes nothing', async (t) => {
  const jarvis = await open(t, withDns)
  const told = await jarvis.tools.dryRun(shutdown(302))
  assert.equal([told.verdict.verdict, told.verdict.tier, told.label], ['ask', 'RED', '302 adguard'])
  assert.match(told.plan?.calls[0] ?? '', 'POST /nodes/')
  assert.equal([jarvis.writes, jarvis.audit(), jarvis.safety.approvals.waiting()], [[], [], []])
})

requester.run()
