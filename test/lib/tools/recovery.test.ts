/** The server ends during an action; the next start finds out the outcome. */

import { writeFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Upid } from '../../../lib/cluster/proxmox/types.ts'
import { scenario } from '../../support/scenario.ts'
import { actionRow, makeDeaf, openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

const recovery = suite<{ jarvis: TestJarvis }>('actions after a restart')
recovery.before.each(async (t) => {
  t.jarvis = await openTestJarvis()
})
recovery.after.each((t) => t.jarvis.close())

/** Starts the next server on the same folder and returns what it reports about the first action. */
const restart = async (t: { jarvis: TestJarvis }, between: () => unknown = () => {}) => {
  const { lab, folder } = t.jarvis
  await t.jarvis.drop()
  await between()
  t.jarvis = await openTestJarvis({ lab, folder })
  await t.jarvis.tools.recover()
  return actionRow(t.jarvis.db, 1)
}
const startDeaf = ({ jarvis }: { jarvis: TestJarvis }) => {
  makeDeaf(jarvis.lab, 303)
  return jarvis.post('/guests/303/shutdown')
}
const isOver = async (jarvis: TestJarvis, upid: Upid) =>
  !(await jarvis.proxmox.tasks.status(upid, { role: 'operate' })).running

recovery('the requester is told that the action goes on; its audit row stays open', async (t) => {
  const asked = startDeaf(t)
  await until(() => actionRow(t.jarvis.db, 1)?.upid != null)
  t.jarvis.tools.close()
  assert.is((await asked).status, 202)
  assert.is(actionRow(t.jarvis.db, 1)?.ended_at, null)
})

recovery('a task that still runs is followed to its end', async (t) => {
  const asked = startDeaf(t)
  await until(() => actionRow(t.jarvis.db, 1)?.upid != null)
  const row = await restart(t)
  await asked
  assert.is(row?.state, 'failed')
  assert.match(row?.text ?? '', 'got timeout')
  assert.is(t.jarvis.audit().at(-1)?.outcome, 'failed')
  assert.ok(t.jarvis.kinds().includes('action.finished'))
  assert.is((await t.jarvis.post('/guests/303/reboot')).status, 502)
})

recovery('a task that ended meanwhile is closed with its real outcome', async (t) => {
  const { jarvis } = t
  jarvis.db.exec(`create trigger no_end before update of ended_at on actions
    begin select raise(abort, 'the power went'); end`)
  const r = await jarvis.post('/guests/302/reboot')
  assert.is(r.status, 200)
  assert.is(actionRow(jarvis.db, 1)?.ended_at, null)
  assert.is(await isOver(jarvis, actionRow(jarvis.db, 1)!.upid!), true)
  jarvis.db.exec('drop trigger no_end')
  const row = await restart(t)
  assert.is(row?.state, 'done')
  const [before, after] = t.jarvis.audit()
  assert.equal([after?.of, after?.outcome], [before?.id, 'done'])
})

recovery(
  'if the server ended before the reply, the task is found by the token of Jarvis',
  async (t) => {
    const { jarvis } = t
    jarvis.db.exec(`create trigger no_upid before update of upid on actions
    begin select raise(abort, 'the power went'); end`)
    makeDeaf(jarvis.lab, 303)
    const asked = jarvis.post('/guests/303/shutdown')
    await until(() => jarvis.writes.length > 0)
    // Until the simulated node has made the task.
    await jarvis.proxmox.cluster.tasks()
    const { lab, folder } = jarvis
    await jarvis.drop()
    await asked
    t.jarvis = await openTestJarvis({ lab, folder })
    t.jarvis.db.exec('drop trigger no_upid')
    await t.jarvis.tools.recover()
    const row = actionRow(t.jarvis.db, 1)
    assert.match(row?.upid ?? '', 'vzshutdown:303')
    assert.is(row?.state, 'failed')
    assert.match(row?.text ?? '', 'got timeout')
  },
)

recovery(
  'an action unknown to the cluster has an unknown outcome and releases its guest',
  async (t) => {
    t.jarvis.db.run(
      `insert into actions (tool, args, target, label, who, who_kind, who_from, state, started_at, audit_id)
     values ('guest_start', '{"vmid":100}', 'guest/100', '100 Ubuntu-Desktop', 'alice', 'person', '', 'running', ?, 1)`,
      [scenario.clock.now() - 3_600_000],
    )
    const row = await restart(t)
    assert.is(row?.state, 'unknown')
    assert.match(row?.text ?? '', /outcome unknown.*100 Ubuntu-Desktop is stopped\./)
    assert.is((await t.jarvis.post('/guests/100/start')).status, 200)
  },
)

recovery('a task that Proxmox no longer knows has an unknown outcome', async (t) => {
  t.jarvis.db.run(
    `insert into actions (tool, args, target, label, who, who_kind, who_from, state, started_at, audit_id, upid)
     values ('guest_start', '{"vmid":100}', 'guest/100', '100 x', 'alice', 'person', '', 'running', ?, 1,
       'UPID:agent1:00001234:00005678:60000000:qmstart:100:ops@pve!operate:')`,
    [scenario.clock.now() - 3_600_000],
  )
  assert.is((await restart(t))?.state, 'unknown')
})

recovery('STOP pressed meanwhile cancels a task that is still running', async (t) => {
  const asked = startDeaf(t)
  await until(() => actionRow(t.jarvis.db, 1)?.upid != null)
  const row = await restart(t, () => writeFileSync(`${t.jarvis.folder}/STOP`, ''))
  await asked
  assert.is(row?.state, 'stopped')
})

recovery.run()
