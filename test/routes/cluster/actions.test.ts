/** Actions over HTTP, down to the simulated cluster and back. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { AppError } from '../../../lib/base/errors.ts'
import {
  actionDone,
  actionRunning,
  action as actionShape,
  tools,
} from '../../../routes/cluster/schemas.ts'
import { failure } from '../../../routes/http/schemas.ts'
import {
  actionRow,
  makeDeaf,
  openTestJarvis,
  stateIn,
  type TestJarvis,
} from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

const actions = suite<{ jarvis: TestJarvis }>('actions')
actions.before.each(async (t) => {
  t.jarvis = await openTestJarvis({ probes: 'all' })
})
actions.after.each((t) => t.jarvis.close())

const failureOf = async (r: Response) => failure().parse(await r.json()).error

/** Keeps the next such call to Proxmox from being sent until the returned function is called. */
const holdBack = ({ proxmox: { guests } }: TestJarvis, verb: 'reboot' | 'shutdown') => {
  const send = guests[verb]
  let release = () => {}
  const released = new Promise<void>((done) => {
    release = done
  })
  guests[verb] = async (ref, options) => {
    guests[verb] = send
    await released
    return send(ref, options)
  }
  return release
}

for (const { vmid, verb, tool, before, after } of [
  { vmid: 100, verb: 'start', tool: 'guest_start', before: 'stopped', after: 'running' },
  { vmid: 303, verb: 'shutdown', tool: 'guest_shutdown', before: 'running', after: 'stopped' },
  { vmid: 302, verb: 'reboot', tool: 'guest_reboot', before: 'running', after: 'running' },
] as const)
  actions(`${verb}: the action runs, is verified, and is logged before and after`, async (t) => {
    const { jarvis } = t
    assert.is(stateIn(jarvis.lab, vmid), before)
    const r = await jarvis.post(`/guests/${vmid}/${verb}`)
    assert.is(r.status, 200, await r.clone().text())
    const { state, result } = actionDone().parse(await r.json())
    assert.is(state, 'done')
    assert.match(result.text, `${vmid} `)
    assert.match(result.text, after)
    assert.is(stateIn(jarvis.lab, vmid), after)
    // The snapshot is updated before the answer, ahead of the cluster list, which lags.
    assert.is(jarvis.cluster.guest(vmid)?.condition, after)
    assert.is(jarvis.writes.length, 1)
    assert.match(jarvis.writes[0]!, `/${vmid}/status/${verb}`)
    assert.equal(jarvis.kinds(), ['action.started', 'action.finished'])

    const [first, last] = jarvis.audit()
    assert.equal(
      [first?.what, first?.who, first?.verdict, first?.target, first?.outcome],
      [tool, 'test operate', 'run', `guest/${vmid}`, undefined],
    )
    assert.equal([last?.of, last?.outcome], [first?.id, 'done'])
    assert.ok(jarvis.auditLog.verify().ok)

    const row = actionShape().parse(await (await jarvis.get(`/api/actions/${result.id}`)).json())
    assert.is(row.state, 'done')
    assert.match(row.upid ?? '', 'UPID:')
  })

actions(
  'a form in a browser redirects to its page; htmx gets the changed row',
  async ({ jarvis }) => {
    const referer = { referer: 'http://localhost/?sort=name' }
    const back = await jarvis.post('/guests/303/shutdown', {
      as: 'alice',
      form: {},
      headers: referer,
    })
    assert.is(back.status, 303)
    assert.is(back.headers.get('location'), '/?sort=name')
    const elsewhere = { referer: 'http://evil.example/x' }
    const home = await jarvis.post('/guests/303/start', {
      as: 'alice',
      form: { next: '//evil.example' },
      headers: { ...elsewhere, origin: 'http://localhost', 'sec-fetch-site': 'same-origin' },
    })
    assert.is(home.headers.get('location'), '/')
    const row = await jarvis.post('/guests/302/reboot', {
      as: 'alice',
      form: {},
      headers: { 'hx-request': 'true' },
    })
    assert.is(row.status, 200)
    assert.match(await row.text(), /^<tr id="guest-302"/)
    assert.equal(jarvis.audit()[0]?.who, 'alice')
  },
)

actions('a page does not wait for a slow shutdown, which continues', async ({ jarvis }) => {
  makeDeaf(jarvis.lab, 303)
  const release = holdBack(jarvis, 'shutdown')
  const r = await jarvis.post('/guests/303/shutdown', { as: 'alice', form: {} })
  assert.is(r.status, 303)
  assert.is(jarvis.tools.running().length, 1)
  release()
  await until(() => jarvis.tools.running().length === 0)
  assert.is(actionRow(jarvis.db, 1)?.state, 'failed')
  assert.match(actionRow(jarvis.db, 1)?.text ?? '', /got timeout.*303 homeassistant is running/)
})

actions('a page that is requested as its action ends reloads itself', async ({ jarvis }) => {
  const release = holdBack(jarvis, 'shutdown')
  const shutdown = jarvis.post('/guests/303/shutdown')
  await until(() => jarvis.tools.running().length === 1)
  const { guests } = jarvis.proxmox
  const { snapshots } = guests
  guests.snapshots = async (...args) => {
    release()
    await shutdown
    return snapshots(...args)
  }
  const page = await (await jarvis.get('/guests/303', 'alice', 'text/html')).text()
  assert.is(jarvis.cluster.guest(303)?.condition, 'stopped')
  assert.match(page, /class="subject"><[^>]+g-well/, 'it shows the state at its request')
  assert.match(page, 'class="under-way"')
  const fresh = await (await jarvis.get('/guests/303', 'alice', 'text/html')).text()
  const [shown, present] = [page, fresh].map((one) => /data-revision="(\w+)"/.exec(one)![1])
  assert.is.not(shown, present, 'its revision tells the browser that it is out of date')
})

actions(
  'an action that takes longer than the caller waits is 202 and can be looked up',
  async ({ jarvis }) => {
    const release = holdBack(jarvis, 'shutdown')
    const { call } = jarvis.tools
    jarvis.tools.call = (request) => call({ ...request, waitMs: 100 })
    const r = await jarvis.post('/guests/303/shutdown')
    assert.is(r.status, 202)
    const { running } = actionRunning().parse(await r.json())
    const action = actionShape().parse(await (await jarvis.get(running.url)).json())
    assert.equal([action.state, action.ended], ['running', null])
    release()
  },
)

actions('tools are listed, and can be called by name', async ({ jarvis }) => {
  const seen = tools().parse(await (await jarvis.get('/api/tools')).json()).tools
  assert.ok(
    seen.every((t) => !t.acts),
    'a view token sees no action tools',
  )
  const listed = tools().parse(await (await jarvis.get('/api/tools', 'operate')).json()).tools
  assert.ok(listed.some((t) => t.name === 'guest_start'))

  for (const { input } of listed) {
    assert.is(input.additionalProperties, false)
    for (const word of ['confirm', 'force', 'tier', 'approved'])
      assert.not.ok(word in (input.properties as object))
  }
  const json = { tool: 'guest_start', args: { vmid: 100 } }
  const r = await jarvis.post('/api/tools/execute', { json })
  assert.is(r.status, 200, await r.clone().text())
  const unknown = await jarvis.post('/api/tools/execute', { json: { tool: 'start_vm' } })
  assert.is(unknown.status, 404)
  assert.match((await failureOf(unknown)).next ?? '', 'guest_start')
})

actions('no field of a request can confirm, force or approve an action', async ({ jarvis }) => {
  const args = { vmid: 303 }
  const plain = { tool: 'guest_shutdown', args }
  for (const word of ['confirm', 'confirmed', 'force', 'tier', 'approved']) {
    const form = await jarvis.post('/guests/303/shutdown', { form: { [word]: '1' } })
    const inside = { ...plain, args: { ...args, [word]: true } }
    const executed = await jarvis.post('/api/tools/execute', { json: inside })
    assert.is(executed.status, 422)
    const { message, details } = await failureOf(executed)
    assert.match(message, 'guest_shutdown')
    assert.match(details[word] ?? '', 'Only a person can')
    const beside = await jarvis.post('/api/tools/execute', { json: { ...plain, [word]: true } })
    for (const r of [form, beside]) {
      assert.is(r.status, 422)
      assert.equal((await failureOf(r)).details, { [word]: 'there is no such field' })
    }
  }
  assert.equal(jarvis.writes, [])
})

actions('wrong numbers are refused by field and not sent to the cluster', async ({ jarvis }) => {
  for (const vmid of [99, 1e12, 303.5, '303', null, [303], { $gt: 0 }]) {
    const json = { tool: 'guest_start', args: { vmid } }
    const r = await jarvis.post('/api/tools/execute', { json })
    assert.is(r.status, 422, String(vmid))
    assert.ok((await failureOf(r)).details.vmid)
  }
  for (const path of ['/guests/0303/start', '/guests/303%20/start', '/guests/x/start'])
    assert.is((await jarvis.post(path)).status, 404)
  const near = await jarvis.post('/guests/333/start')
  assert.is(near.status, 404)
  assert.match((await failureOf(near)).next ?? '', 'Did you mean 303 homeassistant?')
  for (const json of [
    [],
    null,
    'x',
    7,
    { args: {} },
    { tool: 5 },
    { tool: 'guest_start', args: [] },
  ])
    assert.is((await jarvis.post('/api/tools/execute', { json })).status, 422, JSON.stringify(json))
  assert.equal(jarvis.writes, [])
})

actions('without the right scope, or without a login, no action runs', async ({ jarvis }) => {
  for (const path of ['/guests/303/shutdown', '/api/tools/execute', '/stop', '/stop/release']) {
    const json = path.startsWith('/api') ? { tool: 'guest_start', args: { vmid: 100 } } : {}
    const seen = await jarvis.post(path, { as: 'view', json })
    assert.is(seen.status, 403, path)
    assert.match((await failureOf(seen)).next ?? '', '--scope operate')
    assert.is((await jarvis.post(path, { as: null })).status, 401, path)
  }
  // The tool executor checks the scope again, in case a route does not.
  const caller = { kind: 'wall', name: 'hall', scope: 'operate', from: '' } as const
  const result = await jarvis.tools.call({ tool: 'guest_start', args: { vmid: 100 }, caller })
  assert.equal([result.state, result.error?.details?.rule], ['refused', 'scope'])
  assert.equal(jarvis.writes, [])
})

actions('without quorum no action is sent to the cluster', async ({ jarvis }) => {
  jarvis.lab.scenarios.on('no-quorum', undefined, { settled: true })
  for (const verb of ['shutdown', 'reboot']) {
    const r = await jarvis.post(`/guests/302/${verb}`)
    assert.is(r.status, 409, await r.clone().text())
    const { message, details } = await failureOf(r)
    assert.is(details.rule, 'quorum')
    assert.match(message, 'no quorum: 2 of 4 nodes')
  }
  assert.equal(jarvis.writes, [])
  assert.equal(
    jarvis.audit().map((a) => [a.verdict, a.rule]),
    [
      ['refuse', 'quorum'],
      ['refuse', 'quorum'],
    ],
  )
})

actions('no action runs if the node is off, or the guest locked or in a wrong state', async (t) => {
  const { jarvis } = t
  jarvis.lab.scenarios.on('node-down', 'agent1', { settled: true })
  const expectRefusal = async (path: string, words: RegExp) => {
    const r = await jarvis.post(path)
    assert.is(r.status, 409, await r.clone().text())
    assert.match((await failureOf(r)).message, words)
  }
  await expectRefusal('/guests/303/shutdown', /node of 303 homeassistant is offline/)
  await expectRefusal('/guests/302/start', /302 adguard is running/)
  jarvis.lab.world.guest(302)!.lock = 'backup'
  await expectRefusal('/guests/302/reboot', /302 adguard is locked \(backup\)/)
  assert.equal(jarvis.writes, [])
  const page = await jarvis.post('/guests/302/reboot', { as: 'alice', form: {} })
  assert.is(page.status, 409)
  assert.match(await page.text(), 'locked')
  const toast = await jarvis.post('/guests/302/reboot', {
    as: 'alice',
    form: {},
    headers: { 'hx-request': 'true' },
  })
  assert.is(toast.status, 409)
  assert.is(toast.headers.get('hx-retarget'), '#toasts')
  assert.match(await toast.text(), 'class="toast failed')
})

actions('of two actions at once one runs, and the other names it', async ({ jarvis }) => {
  const release = holdBack(jarvis, 'reboot')
  const first = jarvis.post('/guests/303/reboot', { as: 'alice', headers: { accept: '*/*' } })
  await until(() => jarvis.tools.running().length === 1)
  const second = await jarvis.post('/guests/303/shutdown')
  assert.is(second.status, 409)
  assert.match(
    (await failureOf(second)).message,
    /^303 homeassistant is being restarted by alice \(started \d+.s ago\)\.$/,
  )
  assert.is((await jarvis.post('/guests/302/reboot')).status, 200)
  release()
  await first
})
actions('ten equal requests at the same moment are one action', async ({ jarvis }) => {
  const release = holdBack(jarvis, 'reboot')
  let answered = 0
  const all = await Promise.all(
    Array.from({ length: 10 }, async () => {
      const answer = await jarvis.post('/guests/302/reboot')
      if (++answered === 9) release()
      return answer
    }),
  )
  const count = (status: number) => all.filter((r) => r.status === status).length
  assert.equal([count(200), count(409)], [1, 9])
  assert.is(jarvis.writes.length, 1)
})

actions('a failed task is 502 with its error text and the present state', async ({ jarvis }) => {
  jarvis.lab.scenarios.on('task-fails', '303')
  const r = await jarvis.post('/guests/303/shutdown')
  assert.is(r.status, 502)
  const { message, details } = await failureOf(r)
  assert.match(message, /failed: .*failed.* 303 homeassistant is running\./)
  assert.is(actionRow(jarvis.db, Number(details.action))?.state, 'failed')
  assert.is(jarvis.audit().at(-1)?.outcome, 'failed')
})

actions('an action whose answer was lost is not retried, and its outcome is unknown', async (t) => {
  const { jarvis } = t
  const { guests } = jarvis.proxmox
  const { shutdown } = guests
  guests.shutdown = async (ref, options) => {
    await shutdown(ref, options)
    throw new AppError('timeout', 'The answer was lost: it may have happened.', {
      details: { sent: 'yes' },
    })
  }
  const r = await jarvis.post('/guests/303/shutdown')
  assert.is(r.status, 502)
  const { message, details } = await failureOf(r)
  assert.match(message, 'outcome unknown')
  assert.is(actionRow(jarvis.db, Number(details.action))?.state, 'unknown')
  assert.is(jarvis.writes.length, 1)
})

actions('an action that cannot be logged does not run', async ({ jarvis }) => {
  for (const table of ['actions', 'audit']) {
    jarvis.db.exec(`create trigger refuse before insert on ${table}
      begin select raise(abort, 'the disk is full'); end`)
    const r = await jarvis.post('/guests/303/shutdown')
    assert.is(r.status, 503, table)
    const { details, message } = await failureOf(r)
    assert.is(details.rule, 'record')
    assert.match(message, 'Nothing was changed, because the action could not be recorded.')
    jarvis.db.exec('drop trigger refuse')
  }
  assert.equal(jarvis.writes, [])
  assert.is((await jarvis.post('/guests/303/shutdown')).status, 200)
})

actions('a hostile name is text in every answer', async ({ jarvis }) => {
  const name = '<img src=x onerror=alert(1)>\u001b[2J\u202e'
  jarvis.lab.world.guest(303)!.name = name
  await jarvis.cluster.refresh()
  const r = await jarvis.post('/guests/303/start')
  assert.not.match(await r.text(), /[\u001b\u202e]/)
  const page = await jarvis.post('/guests/303/start', { as: 'alice', form: {} })
  assert.is(page.status, 409)
  assert.not.match(await page.text(), /<img|[\u001b\u202e]/)
  const text = await jarvis.post('/guests/303/shutdown', { headers: { accept: 'text/plain' } })
  assert.is(text.status, 200)
  assert.not.match(await text.text(), /[\u001b\u202e]/)
  const row = await jarvis.get('/api/actions/1')
  assert.not.match(await row.text(), /[\u001b\u202e]/)
  assert.not.ok(jarvis.lines.some((line) => /[\u001b\u202e]/.test(line)))
})

actions('an unknown action is 404', async ({ jarvis }) => {
  for (const id of ['1', '0', '-1', 'x', '99999999999999999999'])
    assert.is((await jarvis.get(`/api/actions/${id}`)).status, 404, id)
})

actions.run()
