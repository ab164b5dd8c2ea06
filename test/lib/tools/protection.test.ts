/** Protection guards only what works: who may do what on a protected guest, at level 3. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { insideOf } from '../../../lab/world/insides.ts'
import type { Requester } from '../../../lib/base/requester.ts'
import { causes } from '../../../lib/incidents/diagnosis/causes.ts'
import { isProvedToHang } from '../../../lib/tools/inside/hanging.ts'
import { allow, butler, call, person } from '../../support/actions.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'

const protection = suite<{ jarvis: TestJarvis }>('actions on protected guests')
protection.before.each(async (t) => {
  t.jarvis = await openTestJarvis({ ssh: true, inside: true, safety: { level: 3, unmarked: [] } })
})
protection.after.each((t) => t.jarvis.close())

const DNS = 302
const runbook: Requester = { ...butler, token: undefined, runbook: true }
const dnsUnit = ({ lab }: TestJarvis) => insideOf(lab.world.guest(DNS)!).units[0]!

/** The verdicts for a runbook, a person and a token. */
const verdicts = async ({ tools }: TestJarvis, tool: string, args: object): Promise<string> => {
  const runs = [runbook, person, butler].map((caller) => tools.dryRun({ tool, args, caller }))
  return (await Promise.all(runs)).map(({ verdict }) => verdict.verdict).join(' ')
}

protection('a unit is restarted without approval only when it is down', async ({ jarvis }) => {
  const args = { vmid: DNS, unit: dnsUnit(jarvis).name }
  assert.is(await verdicts(jarvis, 'guest_unit_restart', args), 'ask ask ask')
  dnsUnit(jarvis).state = 'failed'
  assert.is(await verdicts(jarvis, 'guest_unit_restart', args), 'run run ask')
  assert.is((await call(jarvis, 'guest_unit_restart', args, { as: runbook })).state, 'done')
})

protection('a container is restarted without approval only when it is down', async ({ jarvis }) => {
  const args = { vmid: 103, container: 'monitoring-grafana-1' }
  assert.is(await verdicts(jarvis, 'guest_docker_restart', args), 'run run ask')
  assert.is((await call(jarvis, 'guest_docker_start', args, { as: person })).state, 'done')
  assert.is(await verdicts(jarvis, 'guest_docker_restart', args), 'ask ask ask')
  assert.is(await verdicts(jarvis, 'guest_docker_stop', args), 'ask ask ask')
})

protection('a stopped guest is started without approval', async ({ jarvis }) => {
  const stop = await call(jarvis, 'guest_shutdown', { vmid: DNS }, { as: person })
  await allow(jarvis, stop.approval!.id)
  assert.is(await verdicts(jarvis, 'guest_start', { vmid: DNS }), 'run run ask')
})

protection('only the lock of a backup is removed without approval', async ({ jarvis }) => {
  jarvis.lab.world.guest(DNS)!.lock = 'backup'
  assert.is(await verdicts(jarvis, 'guest_unlock', { vmid: DNS }), 'run run ask')
  jarvis.lab.world.guest(DNS)!.lock = 'migrate'
  assert.is(await verdicts(jarvis, 'guest_unlock', { vmid: DNS }), 'ask ask ask')
})

protection('a frozen VM is resumed without approval', async ({ jarvis }) => {
  jarvis.lab.world.guest(103)!.states.at(-1)!.halt = 'io-error'
  assert.is(await verdicts(jarvis, 'guest_resume', { vmid: 103 }), 'run run ask')
})

protection('a person edits, snapshots and backs up without approval', async ({ jarvis }) => {
  const edit = (args: object) => verdicts(jarvis, 'guest_configure', { vmid: DNS, ...args })
  assert.is(await edit({ tags: ['web'], cores: 2 }), 'ask run ask')
  assert.is(await edit({ memoryMiB: 64 }), 'ask ask ask')
  assert.is(await edit({ grow: { disk: 'rootfs', toGiB: 100 } }), 'ask ask ask')
  assert.is(await verdicts(jarvis, 'guest_snapshot', { vmid: DNS, name: 'good' }), 'ask run ask')
  assert.is(await verdicts(jarvis, 'guest_backup', { vmid: 103 }), 'ask run ask')
})

protection('a running service counts as down only if its restart is due', () => {
  const service = { kind: 'unit', name: 'dns.service' } as const
  const isDown = (diagnosis: object, object = 'guest/302', name = service.name) => {
    const problems = () => [
      { object, outage: { diagnoses: [{ reason: 'unproven', ...diagnosis, service }] } },
    ]
    return isProvedToHang({ problems, clock: { now: () => 1000 } }, DNS, { ...service, name })
  }
  assert.equal(
    causes.filter((cause) => isDown({ cause })),
    ['crashed'],
  )
  const due = { cause: 'hangs', reason: 'spinning', signs: { since: 1000, restartAfterMinutes: 0 } }
  assert.ok(isDown(due))
  assert.not(isDown({ ...due, signs: { since: 1001, restartAfterMinutes: 0 } }))
  assert.not(isDown(due, 'guest/303'))
  assert.not(isDown(due, 'guest/302', 'web.service'))
})

protection.run()
