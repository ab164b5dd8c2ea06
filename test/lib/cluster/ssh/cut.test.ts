/** A cable that is pulled: a network of its own, joined by a pair of virtual cards. Needs root. */

import * as assert from 'uvu/assert'
import { layCable } from '../../../sshd/cable.ts'
import { type Sshd, startSshd } from '../../../sshd/servers.ts'
import { suiteNeeding } from '../../../support/requirements.ts'
import { until } from '../../../support/until.ts'
import { errorOf, type Stage, stage } from './ssh-client.ts'

const cable = layCable()
const noCable = typeof cable === 'string' ? cable : undefined

const cut = suiteNeeding<{ sshd: Sshd; s: Stage }>('ssh link cut', noCable)
cut.before(async (t) => {
  if (typeof cable === 'string') return
  t.sshd = await startSshd(cable)
  t.s = await stage({
    hosts: { pve: t.sshd },
    identity: { keyFile: t.sshd.keyFile },
    limits: { keepaliveMs: 700, keepaliveCount: 2, connectMs: 4000 },
  })
})
cut.after(async (t) => {
  if (typeof cable === 'string') return
  t.s.close()
  await t.sshd.stop()
  cable.remove()
})

cut(
  'a pulled cable is lost within the keepalives, and all is well when it is back',
  async ({ s }) => {
    if (typeof cable === 'string') throw new Error(cable)
    assert.is((await s.ssh.exec('pve', ['true'])).code, 0)
    const running = s.ssh.exec('pve', 'sleep 30')
    await until(() => s.ssh.state()[0]!.running === 1, 'it runs')
    cable.pull()
    const r = await running
    assert.equal([r.lost, r.code, r.timedOut], [true, null, false])
    const p = await errorOf(s.ssh.exec('pve', ['true']))
    assert.ok(['unreachable', 'timeout'].includes(p.kind), p.message)
    cable.plug()
    await until(async () => {
      const again = await s.ssh.exec('pve', ['true']).catch(() => undefined)
      return again?.code === 0
    }, 'it is back')
  },
)

cut.run()
