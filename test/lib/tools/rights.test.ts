/** Missing rights are reported with the command that grants them; tasks of others need approval. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock as clock } from '../../../lib/base/clock.ts'
import { silentLog } from '../../../lib/base/log.ts'
import { createProxmox } from '../../../lib/cluster/proxmox/client.ts'
import { failure } from '../../../routes/http/schemas.ts'
import {
  actionRow,
  type Given,
  makeDeaf,
  openTestJarvis,
  type TestJarvis,
} from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

const rights = suite<{ jarvis: TestJarvis | undefined }>('rights of an action')
rights.after.each(async (t) => {
  await t.jarvis?.close()
  t.jarvis = undefined
})
const open = async (t: { jarvis: TestJarvis | undefined }, given: Given = {}) => {
  t.jarvis = await openTestJarvis(given)
  return t.jarvis
}

rights(
  'a token without the right gets 403 with the pveum command, and the audit row says failed',
  async (t) => {
    const jarvis = await open(t, { operate: (lab) => lab.tokens.narrow })
    const r = await jarvis.post('/guests/302/shutdown')
    assert.is(r.status, 403)
    const { message, next, details } = failure().parse(await r.json()).error
    assert.match(message, 'VM.PowerMgmt on /vms/302')
    assert.match(next ?? '', 'pveum acl modify /')
    assert.is(actionRow(jarvis.db, Number(details.action))?.state, 'failed')
    // Another caller, because the first one has read the text of an error.
    const other = await jarvis.post('/guests/303/shutdown', { as: 'admin' })
    assert.is(other.status, 200, await other.text())
  },
)

rights(
  'a token that Proxmox rejects is reported as a fault of Jarvis, not of the caller',
  async (t) => {
    const jarvis = await open(t, { operate: (lab) => lab.tokens.expired })
    const r = await jarvis.post('/guests/302/shutdown')
    assert.is(r.status, 502)
    assert.match(failure().parse(await r.json()).error.message, 'does not accept the token')
  },
)

rights('a task of Jarvis can be cancelled, and is confirmed to have ended', async (t) => {
  const jarvis = await open(t)
  makeDeaf(jarvis.lab, 303)
  const shutdown = jarvis.post('/guests/303/shutdown')
  await until(() => actionRow(jarvis.db, 1)?.upid != null)
  const json = { tool: 'cancel_task', args: { upid: actionRow(jarvis.db, 1)!.upid } }
  const r = await jarvis.post('/api/tools/execute', { json })
  assert.is(r.status, 200, await r.clone().text())
  assert.match(await r.text(), 'received interrupt')
  assert.is((await shutdown).status, 502)
  assert.is((await jarvis.post('/api/tools/execute', { json })).status, 409)
})

rights('cancelling a task of somebody else needs approval', async (t) => {
  const jarvis = await open(t)
  makeDeaf(jarvis.lab, 303)
  const { nodes, ca, tokens } = jarvis.lab
  const other = createProxmox({ nodes, ca, token: () => tokens.narrow, clock, log: silentLog })
  const { upid, outcome } = await other.guests.shutdown({ node: 'agent1', kind: 'lxc', vmid: 303 })
  const r = await jarvis.post('/api/tools/execute', {
    json: { tool: 'cancel_task', args: { upid } },
  })
  assert.is(r.status, 202, await r.clone().text())
  assert.match(await r.text(), '/approvals/1')
  assert.ok((await jarvis.proxmox.tasks.status(upid!, { role: 'audit' })).running)
  await outcome
  other.close()
})

rights.run()
