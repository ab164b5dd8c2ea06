/** No action tool proves its success by something that was true before it ran. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type LabPbs, startPbs } from '../../../lab/pbs/server.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { AppError } from '../../../lib/base/errors.ts'
import type { ActionTool, PreparedAction } from '../../../lib/tools/define-tool.ts'
import { toolNamed } from '../../../lib/tools/registry.ts'
import { call, person } from '../../support/actions.ts'
import { forEveryAction, NOT_PREPARED } from '../../support/every-action.ts'
import { scenario } from '../../support/scenario.ts'
import { actionRow, openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'

const proofs = suite<{ jarvis: TestJarvis }>('proofs of actions')
let pbs: LabPbs
proofs.before(async () => {
  pbs = await startPbs({ clock: scenario.clock, taskMs: 0 })
})
proofs.after(() => pbs.stop())
proofs.before.each(async (t) => {
  t.jarvis = await openTestJarvis({
    ssh: true,
    backupServers: [pbs.config],
    destroy: true,
    operate: (lab) => lab.tokens.root,
  })
})
proofs.after.each(({ jarvis }) => jarvis.close())

type Args = Record<string, unknown>

/** They leave no trace that can be read, so only the end of their own task or command proves them. */
const PROVED_BY_THEIR_END: Record<string, string> = {
  guest_reset: 'QEMU keeps running, and so does its uptime',
  service_restart: 'the API tells only the state of a service',
  compose_up: 'it may rightly change nothing',
  storage_scan: 'it only reads',
}

/** Runs `work` while `change` sees, and may alter, each action that the tool prepares. */
const withPrepared = async <T>(
  name: string,
  change: (prepared: PreparedAction) => void,
  work: () => Promise<T>,
): Promise<T> => {
  const tool = toolNamed(name) as ActionTool
  const { prepare } = tool
  tool.prepare = async (...given) => {
    const prepared = await prepare(...given)
    change(prepared)
    return prepared
  }
  return work().finally(() => {
    tool.prepare = prepare
  })
}

/** Undefined if the tool refuses. */
const prepare = async (jarvis: TestJarvis, tool: string, args: Args | undefined) => {
  let found: PreparedAction | undefined
  const keep = (prepared: PreparedAction) => {
    found = prepared
  }
  await withPrepared(tool, keep, () =>
    jarvis.tools.dryRun({ tool, args, caller: person }).catch(() => undefined),
  )
  return found?.whyNot ? undefined : found
}

/** The server stopped after it had recorded the action, and before it had done anything. */
const recoverUnstarted = async ({ db, tools }: TestJarvis, tool: string, given: unknown) => {
  const { args, key } = toolNamed(tool)!.parse(given)
  // The wait for a node would take this long.
  const age = /^node_(?:reboot|shutdown)$/.test(tool) ? minutes(10) : 0
  db.run(
    `insert into actions (tool, args, target, label, who, who_kind, who_from, state, started_at, audit_id)
     values (?, ?, ?, 'it', 'alice', 'person', '', 'running', ?, 1)`,
    [tool, JSON.stringify(args), key, scenario.clock.now() - age],
  )
  await tools.recover()
  return actionRow(db, db.first<{ id: number }>('select max(id) id from actions')!.id)!
}

proofs(
  'no proof holds before its action, and no restart makes it a success',
  async ({ jarvis }) => {
    const unprepared: string[] = []
    const provedEarly: string[] = []
    const successes: string[] = []
    await forEveryAction(jarvis, pbs, async (name, args) => {
      const prepared = await prepare(jarvis, name, args)
      if (!prepared) {
        unprepared.push(name)
        return
      }
      if ((await prepared.readBack(scenario.clock.now(), false)).asExpected) provedEarly.push(name)
      const { state, text } = await recoverUnstarted(jarvis, name, args)
      if (state === 'done' || state === 'warnings') successes.push(`${name}: ${text}`)
    })
    assert.equal(successes, [])
    assert.equal(
      provedEarly.filter((name) => !PROVED_BY_THEIR_END[name]),
      [],
    )
    assert.equal(unprepared.sort(), Object.values(NOT_PREPARED).flat().sort())
  },
)

proofs('a failure is not followed by a proof that holds', async ({ jarvis }) => {
  const failures: PreparedAction['run'][] = [
    async () => ({ outcome: Promise.resolve({ result: 'failed', text: 'It broke' }) }),
    () => Promise.reject(new AppError('failed', 'It broke.')),
  ]
  for (const run of failures) {
    const { text } = await withPrepared(
      'service_restart',
      (prepared) => Object.assign(prepared, { run }),
      () => call(jarvis, 'service_restart', { node: 'agent1', service: 'cron' }, { as: person }),
    )
    assert.match(text, /failed: It broke\.$/)
  }
})

proofs('the task of an earlier action is not taken for a lost one', async ({ jarvis }) => {
  const args = { node: 'agent1', service: 'cron' }
  assert.is((await call(jarvis, 'service_restart', args, { as: person })).state, 'done')
  assert.is((await recoverUnstarted(jarvis, 'service_restart', args)).state, 'unknown')
})

proofs('a backup of a moment ago is not the new one', async ({ jarvis }) => {
  const backUp = () => call(jarvis, 'guest_backup', { vmid: 303 }, { as: person })
  assert.is((await backUp()).state, 'done')
  jarvis.proxmox.guests.backup = async () => ({ outcome: Promise.resolve({ result: 'ok' }) })
  assert.match((await backUp()).text, 'There is no new backup')
})

proofs.run()
