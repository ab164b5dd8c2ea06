/** The set-up under the token policy of Proxmox VE 9.3, in the simulator. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { startLab } from '../../../../lab/lab.ts'
import { days, hours } from '../../../../lib/base/clock.ts'
import { applyPlan } from '../../../../lib/startup/setup/apply-plan.ts'
import { plan, readExistingAccess } from '../../../../lib/startup/setup/plan.ts'
import { planRemoval } from '../../../../lib/startup/setup/removal.ts'
import { flagsOf, verify } from '../../../../lib/startup/setup/verify-token.ts'
import { ask } from '../../../lab/request.ts'

const POLICIES = [
  [{ 'require-expiry': 1 }, days(365)],
  [{ 'max-lifetime': 30 * 86_400, 'require-privilege-separation': 1 }, days(30) - hours(1)],
] as const

for (const [policy, lastsMs] of POLICIES)
  test(`tokens are made, work and are removed under ${Object.keys(policy)}`, async () => {
    const lab = await startLab({ nodes: 1, pace: 0 })
    const { clock, datacenter } = lab.world
    const call = async (method, path, params = {}) => {
      const form = Object.fromEntries(
        Object.entries(params).map(([key, v]) => [key, typeof v === 'boolean' ? Number(v) : v]),
      )
      const answer = await (method === 'GET' || method === 'DELETE'
        ? ask(lab, method, `${path}?${new URLSearchParams(form)}`)
        : ask(lab, method, path, { form }))
      assert.is(answer.status, 200, answer.reason)
      return answer.data
    }
    const session = { user: 'root@pam', clock, call, close() {} }
    try {
      datacenter.options['token-policy'] = policy
      const steps = plan(await readExistingAccess(session), ['audit', 'restore'])
      const tokens = await applyPlan(session, steps)
      for (const token of tokens) {
        const { data } = await ask(lab, 'GET', '/access/permissions', { token })
        assert.equal(verify(token, flagsOf(data)), [])
      }
      const { expire } = await call('GET', '/access/users/jarvis-audit@pve/token/jarvis')
      assert.ok(Math.abs(expire * 1000 - clock.now() - lastsMs) < hours(0.5))
      const ids = tokens.map(({ id }) => id)
      const removal = (await planRemoval(session, ids)).steps.map(({ command }) => command)
      assert.match(removal.join(), /role delete JarvisRestore.*pool delete jarvis-restore/)
    } finally {
      await lab.stop()
    }
  })

test.run()
