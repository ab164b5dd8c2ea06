import type { LabPbs } from '../../lab/pbs/server.ts'
import { type Ailment, ailments, setAilment } from '../../lab/world/ailments.ts'
import { insideOf } from '../../lab/world/insides.ts'
import { poolFaultsOf } from '../../lab/world/pool-faults.ts'
import { checkShape } from '../../lib/base/config/checks.ts'
import { tools } from '../../lib/tools/registry.ts'
import { ARGS, addEnvironments } from './action-arguments.ts'
import { callAllowed } from './actions.ts'
import type { TestJarvis } from './test-jarvis.ts'
import { until } from './until.ts'

type Args = Record<string, unknown>

/** They need more than this cluster has, so only their own tests cover their proofs. */
export const NOT_PREPARED = {
  'an update on probation': ['guest_update_accept', 'guest_update_revert'],
  'a version that was taken back': ['guest_version_release'],
  'a schedule that is due': ['guest_update_due', 'guest_update_lists', 'backup_test_due'],
  'a coding agent': [
    'claude_dispatch',
    'claude_answer',
    'claude_stop',
    'claude_commit',
    'claude_discard',
    'claude_undo_discard',
    'claude_push',
  ],
  'looks into guests': ['application_restart', 'application_stop', 'version_keep', 'version_free'],
  'an outage, and a model': ['incident_model_fix'],
  'an environment with open ports': ['environment_close_ports'],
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
    guest_hold: { vmid: 303, hours: 1 },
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
const LATE: Record<string, (jarvis: TestJarvis, pbs: LabPbs) => Promise<Args>> = {
  async send_mail({ alerts }) {
    const settings = {
      server: 'mail.invalid:25',
      from: 'jarvis@example.org',
      to: 'anna@example.org',
    }
    alerts.add({ kind: 'mail', name: 'mail', settings, topics: [] }, 'alice')
    return { subject: 'Done', text: 'All is well.' }
  },
  async change_revert(jarvis) {
    const recorded = () => jarvis.services.sites.home.changes.of('guest/302')
    await callAllowed(jarvis, 'guest_configure', { vmid: 302, cores: 3 })
    await until(() => recorded().length > 0)
    return { vmid: 302, changes: [recorded()[0]!.id] }
  },
  async environment_adopt({ lab }) {
    lab.world.guest(302)!.pool = 'environments'
    return { vmid: 302, name: 'dns' }
  },
  async guest_unit_enable({ lab }) {
    const { units } = insideOf(lab.world.guest(303))
    units.find(({ name }) => name === 'cron.service')!.isDisabled = true
    return ARGS.guest_unit_enable
  },
  async guest_mount({ lab }) {
    insideOf(lab.world.guest(303)).unmounted.add('/mnt/media')
    return { vmid: 303, path: '/mnt/media' }
  },
  async storage_require_mount({ lab: { world } }) {
    world.node('Home').share = { mountedAt: 0 }
    world.storage('usb-storage').options = { path: '/mnt/nas/pve' }
    return ARGS.storage_require_mount
  },
  async pool_resume({ lab: { world } }) {
    poolFaultsOf(world.node('agent1')).add('suspended')
    return ARGS.pool_resume
  },
  async mount_start({ lab }) {
    lab.scenarios.on('mount-failed', '303')
    return { node: 'agent1', path: '/mnt/nas' }
  },
  backup_server_run: async (_, pbs) => ({
    server: 'pbs',
    kind: 'gc',
    id: pbs.world.stores[0]!.name,
  }),
  async backup_server_verify(_, pbs) {
    pbs.scenarios.on('pbs-verify-fails')
    return { server: 'pbs', datastore: pbs.world.stores[0]!.name }
  },
  async wake_node({ lab, cluster }) {
    lab.scenarios.on('node-down', 'agent1', { settled: true })
    await cluster.refresh()
    return { node: 'agent1' }
  },
}

export const forEveryAction = async (
  jarvis: TestJarvis,
  pbs: LabPbs,
  visit: (name: string, args: Args | undefined) => Promise<unknown>,
) => {
  const calls = await setScene(jarvis)
  const early = tools.filter(({ kind, name }) => kind === 'action' && !LATE[name])
  for (const name of [...early.map((tool) => tool.name), ...Object.keys(LATE)]) {
    if (LATE[name]) calls[name] = await LATE[name](jarvis, pbs)
    // Not earlier, because the tools for Docker need this machine.
    if (name === 'guest_resume') jarvis.lab.scenarios.on('guest-halted', '103/io-error')
    insideOf(jarvis.lab.world.guest(103)!).isFrozen = name === 'guest_thaw'
    await visit(name, calls[name])
  }
}
