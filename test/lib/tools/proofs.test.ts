/** No action tool proves its success by something that was true before it ran. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type LabPbs, startPbs } from '../../../lab/pbs/server.ts'
import { type Ailment, ailments, setAilment } from '../../../lab/world/ailments.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { AppError } from '../../../lib/base/errors.ts'
import { checkShape } from '../../../lib/config/checks.ts'
import type { ActionTool, PreparedAction } from '../../../lib/tools/define-tool.ts'
import { toolNamed, tools } from '../../../lib/tools/registry.ts'
import { ARGS, addEnvironments } from '../../support/action-arguments.ts'
import { call, callAllowed, person } from '../../support/actions.ts'
import { scenario } from '../../support/scenario.ts'
import { actionRow, openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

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

/** They need more than this cluster has, so only their own tests cover their proofs. */
const NOT_PREPARED = {
  'an update on probation': ['guest_update_accept'],
  'a schedule that is due': ['guest_update_due', 'guest_update_lists', 'backup_test_due'],
  'a coding agent': [
    'claude_dispatch',
    'claude_answer',
    'claude_stop',
    'claude_commit',
    'claude_discard',
  ],
  'context files': ['publish_context'],
}

/** Gives the tools something to do, and returns their calls. */
const setScene = async (jarvis: TestJarvis): Promise<Record<string, Args>> => {
  const { lab, proxmox, services } = jarvis
  await addEnvironments(jarvis)
  // Its last job has ended well, which says nothing about the next one.
  await callAllowed(jarvis, 'environment_stop', { name: 'old' })
  await callAllowed(jarvis, 'remember', { text: 'The rack is in the cellar.', kind: 'preference' })
  for (const node of ['agent1', 'pve'])
    for (const ailment of Object.keys(ailments) as Ailment[])
      setAilment(lab.world.node(node)!, ailment, true)
  lab.scenarios.on('stale-lock', '300')
  const web = { name: 'web', tcp: `${lab.world.guest(302)!.net.ip}:80`, guest: '302' }
  services.checks.add([{ definition: checkShape.parse(web) }], 'test')
  await services.checks.runNow('web')
  await until(() => jarvis.inventory.isComplete())
  const long = { node: 'agent1', type: 'aptupdate', id: '', authid: 'root@pam' }
  lab.tasks.start({ ...long, run: ({ take }) => take(1e10) })
  const { upid } = (await proxmox.cluster.tasks()).find(({ type }) => type === 'aptupdate')!
  await jarvis.cluster.refresh()
  return {
    ...ARGS,
    cancel_task: { upid },
    guest_unlock: { vmid: 300 },
    environment_extend: { name: 'old', lifetime: '1h' },
    environment_forget: { name: 'web' },
    environment_file_write: { name: 'new', text: 'platform: { template: debian-12 }\n' },
    environment_file_rename: { name: 'small', to: 'tiny' },
    environment_file_delete: { name: 'small' },
    remember: { text: 'The switch is in the attic.', kind: 'preference' },
    forget: { id: 1 },
    link_reset: { node: 'agent1', card: 'eno2' },
  }
}

/** These come last and in this order, because what they need would be in the way of other tools. */
const LATE: Record<string, (jarvis: TestJarvis) => Promise<Args>> = {
  async send_mail({ alerts }) {
    const settings = {
      server: 'mail.invalid:25',
      from: 'jarvis@example.org',
      to: 'anna@example.org',
    }
    alerts.add({ kind: 'mail', name: 'mail', settings, topics: [] }, 'alice')
    return { subject: 'Done', text: 'All is well.' }
  },
  async guest_revert_change(jarvis) {
    const recorded = () => jarvis.services.sites.home.changes.of('guest/302')
    await callAllowed(jarvis, 'guest_configure', { vmid: 302, cores: 3 })
    await until(() => recorded().length > 0)
    return { vmid: 302, change: recorded()[0]!.id }
  },
  async environment_adopt({ lab }) {
    lab.world.guest(302)!.pool = 'environments'
    return { vmid: 302, name: 'dns' }
  },
  async mount_start({ lab }) {
    lab.scenarios.on('mount-failed', '303')
    return { node: 'agent1', path: '/mnt/nas' }
  },
  backup_server_run: async () => ({ server: 'pbs', kind: 'gc', id: pbs.world.stores[0]!.name }),
  async backup_server_verify() {
    pbs.scenarios.on('pbs-verify-fails')
    return { server: 'pbs', datastore: pbs.world.stores[0]!.name }
  },
  async wake_node({ lab, cluster }) {
    lab.scenarios.on('node-down', 'agent1', { settled: true })
    await cluster.refresh()
    return { node: 'agent1' }
  },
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
    const calls = await setScene(jarvis)
    const unprepared: string[] = []
    const provedEarly: string[] = []
    const successes: string[] = []
    const early = tools.filter(({ kind, name }) => kind === 'action' && !LATE[name])
    for (const name of [...early.map((tool) => tool.name), ...Object.keys(LATE)]) {
      if (LATE[name]) calls[name] = await LATE[name](jarvis)
      // Not earlier, because the tools for Docker need this machine.
      if (name === 'guest_resume') jarvis.lab.scenarios.on('guest-halted', '103/io-error')
      const prepared = await prepare(jarvis, name, calls[name])
      if (!prepared) {
        unprepared.push(name)
        continue
      }
      if ((await prepared.readBack(scenario.clock.now(), false)).asExpected) provedEarly.push(name)
      const { state, text } = await recoverUnstarted(jarvis, name, calls[name])
      if (state === 'done' || state === 'warnings') successes.push(`${name}: ${text}`)
    }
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
