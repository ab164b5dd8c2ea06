/**
 * No dead button: each runbook, and each button of a problem, is pressed for a problem that the real rules
 * have found in the simulated cluster. So its arguments meet the schema of its tool, and the simulator.
 */

import * as assert from 'uvu/assert'
import { installHomeAssistant, runHa } from '../../../lab/home-assistant/guest.ts'
import { routers } from '../../../lab/proxmox/as-root.ts'
import { type Ailment, setAilment } from '../../../lab/world/ailments.ts'
import { CONDUCTS } from '../../../lab/world/conduct.ts'
import { locateConfig, setTempFolder, writeFile } from '../../../lab/world/files.ts'
import { insideOf, type LabUnit, restartUnit, systemOf } from '../../../lab/world/insides.ts'
import { kernelOf } from '../../../lab/world/kernels.ts'
import { poolFaultsOf } from '../../../lab/world/pool-faults.ts'
import { runbooks } from '../../../lib/assistant/runbooks/registry.ts'
import { days, minutes, seconds } from '../../../lib/base/clock.ts'
import { checkShape } from '../../../lib/base/config/checks.ts'
import { paths } from '../../../lib/base/urls.ts'
import type { PresentProblem } from '../../../lib/incidents/incidents.ts'
import {
  kindInfo,
  kinds,
  type ProblemKind,
  topicOf,
} from '../../../lib/incidents/problems/registry.ts'
import { inputOf } from '../../../lib/incidents/repairs/plan.ts'
import { runDueTests } from '../../../lib/tools/backups/scheduled.ts'
import { person } from '../../support/actions.ts'
import {
  addChecks,
  approveIn,
  type Browser,
  browserOf,
  waitFor,
} from '../../support/people-on-stage.ts'
import { type Stage, stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('no dead button')

type Cause = (stage: Stage) => unknown

type Case = {
  kind: ProblemKind
  cause: Cause
  /** The end of the key of its object, where the demo has more problems of this kind. */
  of?: string
  /** What the owner has to do first, because no button can. */
  byHand?: Cause
  /** Runbooks with the tools that they call, in the order in which the incident offers them. */
  runs?: Record<string, string[]>
  /** What the problem's own `button` does instead: the tool that it calls, or a page. */
  button?: string
  /** The tool behind "Make permanent" and "Undo". */
  persist?: string
  /** The tool that is expected to fail. */
  inVain?: string
  /** The problem outlasts its button. */
  stays?: true
}

const fault =
  (name: string, target?: string): Cause =>
  ({ scenarios }) =>
    scenarios.on(name, target)
const undo =
  (name: string): Cause =>
  ({ scenarios }) =>
    scenarios.off(name)
const ails =
  (ailment: Ailment, node = 'agent1'): Cause =>
  ({ world }) =>
    setAilment(world.node(node)!, ailment, true)
const crashedCron: Cause = ({ world }) => {
  const cron = world.node('agent')!.services.find(({ name }) => name === 'cron')!
  Object.assign(cron, { running: false, hasCrashed: true })
}
const all =
  (...causes: Cause[]): Cause =>
  async (stage) => {
    for (const cause of causes) await cause(stage)
  }
const checked =
  (vmid: number, port: number): Cause =>
  (stage) =>
    addChecks(stage, vmid, { [`port ${port}`]: port })
const call =
  (tool: string, args: Record<string, unknown>): Cause =>
  async (stage) => {
    const { state, text } = await stage.tools.call({ tool, args, caller: person })
    assert.is.not(state, 'refused', text)
  }
const pause =
  (ms: number): Cause =>
  ({ pass }) =>
    pass(ms)
const inGuest = (change: (guest: NonNullable<ReturnType<Stage['world']['guest']>>) => unknown) =>
  (({ world }) => change(world.guest(303)!)) satisfies Cause
const backupsOf = ({ world }: Stage, vmid: number) =>
  world.storages.flatMap(({ volumes }) => volumes.filter((volume) => volume.vmid === vmid))

const crash = fault('guest-crashed', '303')
const crashLoop = all(
  ...[1, 2].flatMap(() => [crash, pause(seconds(30)), undo('guest-crashed'), pause(seconds(30))]),
  crash,
  pause(seconds(30)),
)
const lateShare = inGuest((guest) =>
  Object.assign(insideOf(guest), {
    unmounted: new Set(['/mnt/media']),
    hasShareServer: true,
  }),
)
const powerCut = all(
  inGuest((guest) => Object.assign(guest, { onboot: false })),
  fault('node-down', 'agent1'),
  pause(seconds(60)),
  undo('node-down'),
)
const failedBackup: Cause = async ({ scenarios, proxmox, world }) => {
  scenarios.on('task-fails', '303')
  await (await proxmox.guests.backup(world.guest(303)!, { storage: 'cluster-backup' })).outcome
  scenarios.off('task-fails')
}
const oldBackups: Cause = (stage) => {
  for (const backup of backupsOf(stage, 302)) backup.at -= days(30)
}
const droppedOut: Cause = (stage) => {
  stage.world.nightly.splice(stage.world.nightly.indexOf(300), 1)
  for (const backup of backupsOf(stage, 300)) backup.at -= days(30)
}
const failedTest = all(
  fault('backup-truncated', '300'),
  call('backup_test', { vmid: 300 }),
  pause(minutes(1)),
)
const testWithoutRoom = all(
  fault('storage-full', 'local-lvm'),
  call('backup_test_schedule', { everyDays: 7, hour: 12, vmids: [302], storage: 'local-lvm' }),
  pause(seconds(30)),
  ({ clusterJobs, tools, sites }) => runDueTests(clusterJobs, tools, sites.home.id),
)
const failedRestore = all(
  (stage) => {
    const { volid } = Object.assign(backupsOf(stage, 302).at(-1)!, { isTruncated: true })
    return call('guest_restore_over', { vmid: 302, backup: volid })(stage)
  },
  pause(minutes(1)),
)
const checkedPage =
  (vmid: number, port: number): Cause =>
  async ({ checks, world, sites }) => {
    const [name, http] = [`page ${port}`, `http://${world.guest(vmid)!.net.ip}:${port}/`]
    await sites.home.insides.look(`guest/${vmid}`)
    checks.add([{ definition: checkShape.parse({ name, http, guest: vmid }) }], person.name)
    checks.start()
    await checks.runNow(name)
  }
/** The server has just started, so its silence proves no hang. */
const stall = (client, server): void => {
  client.conduct = { answers: 'silent', isAccepting: true }
  server.conduct = { answers: 'silent' }
  server.onStart = () => Object.assign(client, { conduct: undefined })
}
const stalledUnit: Cause = ({ world }) => {
  const inside = insideOf(world.guest(303)!)
  const [application, broker] = inside.units
  inside.servers = [{ vmid: 303, port: 1883 }]
  broker.startedAt = world.now()
  stall(application, broker)
}
const stalledContainer: Cause = ({ world: { docker } }) => {
  const [application, model] = ['ai-open-webui-1', 'ai-llama-1'].map(docker.find)
  application.dependsOn = ['llama']
  docker.restart(model)
  stall(application, model)
}
/** Only the third restart helps. */
const stubbornContainer: Cause = ({ world: { docker } }) => {
  const server = docker.find('immich-immich-server-1')
  let failures = 3
  server.onStart = () => failures-- > 0 && Object.assign(server, { conduct: { answers: 500 } })
  server.onStart()
}
const hungContainer: Cause = async ({ checks, world, pass }) => {
  const http = `http://${world.guest(103)!.net.ip}:3000/`
  const definition = checkShape.parse({
    name: 'chat',
    http,
    guest: 103,
    container: 'ai-open-webui-1',
  })
  checks.add([{ definition }], person.name)
  await checks.runNow('chat')
  world.docker.find('ai-open-webui-1')!.conduct = CONDUCTS.frozen
  await pass(minutes(3))
}
const noContainerHost: Cause = ({ sites }) => {
  const { cluster: read } = sites.home.cluster.probes
  sites.home.cluster.probes.cluster = (topic) =>
    /Containers$/.test(topic) ? { isKnown: false } : read(topic)
}
const cancelledUpdate = all(
  checked(303, 8123),
  fault('update-breaks', '303'),
  call('guest_update', { vmids: [303] }),
  async ({ pass, world, jobs }) => {
    await pass(minutes(5), () => world.guest(303)!.data?.isUpdated)
    const [{ id, by }] = jobs.open()
    jobs.cancel(id, by)
  },
)
const lateBadImage = all(
  checked(103, 9090),
  call('guest_update', { vmids: [103], images: true }),
  async ({ pass, world, jobs }) => {
    await pass(minutes(5), () => jobs.open().length === 0)
    for (const image of Object.values(world.guest(103)!.data!.images!)) image.isBad = true
  },
)
const afterSurvey = (vmid: number, port: number, name: string): Cause =>
  all(checkedPage(vmid, port), fault(name, `${vmid}`), pause(minutes(2)))
const badIntegration: Cause = async (stage) => {
  const supervisor = installHomeAssistant(stage.world)
  await all(pause(minutes(6)), checkedPage(103, 8123))(stage)
  Object.assign(supervisor.integrations[0], { version: '4.0.0', at: stage.world.now() })
  supervisor.badVersions = ['4.0.0']
  runHa(supervisor, 'core restart')
  await stage.pass(minutes(2))
}
const silentSupervisor: Cause = async (stage) => {
  installHomeAssistant(stage.world).isSilent = true
  await stage.pass(minutes(20))
}
const badValue = all(
  pause(minutes(9)),
  ({ world }) => {
    const guest = world.guest(303)
    const path = locateConfig(guest)
    const text = guest.data.files[path].text.replace('timeout: 30', 'timeout: soon')
    writeFile(guest, path, text, world.now())
    restartUnit(insideOf(guest).units[0], world.now())
  },
  pause(minutes(9)),
)
const lostFolder = all(
  inGuest((guest) => setTempFolder(guest, 'there')),
  pause(minutes(9)),
  ({ world }) => {
    setTempFolder(world.guest(303), 'lost')
    restartUnit(insideOf(world.guest(303)).units[0], world.now())
  },
  pause(minutes(3)),
)
const movedData: Cause = async (stage) => {
  const { world, sites } = stage
  const [guest, path] = [world.guest(303), '/var/lib/homeassistant']
  const list = (inode: number): string[] => {
    const at = Math.floor(world.now() / 1000)
    const entries = [
      `entry 41ed ${inode} 4096 ${at} ${at} ${at} ${path}`,
      `entry 81a4 ${inode + 1} 900000 ${at} ${at} ${at} ${path}/home.db`,
    ]
    return [`now ${at + 1}`, `place ${path}`, ...entries]
  }
  const { versions } = sites.home.changes
  const { inspectionOf } = versions
  versions.inspectionOf = (key) =>
    key === 'guest/303' ? { baseline: { exists: true } } : inspectionOf(key)
  const listing = list(1)
  guest.data = { ...guest.data, dataListing: listing }
  await all(checkedPage(303, 8123), pause(minutes(65)))(stage)
  const [unit] = insideOf(guest).units
  unit.state = 'failed'
  await stage.pass(minutes(4))
  guest.data = {
    ...guest.data,
    dataListing: list(7),
    movedData: { path, to: '/srv/old', at: world.now(), listing },
  }
  restartUnit(unit, world.now())
  await stage.pass(minutes(3))
}
const afterBoot = (change: Partial<LabUnit>): Cause =>
  all(
    inGuest((guest) => Object.assign(insideOf(guest).units[0], change)),
    call('guest_reboot', { vmid: 303 }),
    pause(minutes(6)),
  )
const wrongBridge = all(
  fault('wrong-bridge', '303'),
  pause(seconds(30)),
  call('guest_start', { vmid: 303 }),
  pause(seconds(30)),
)
const fullDisk = inGuest(({ disk }) => Object.assign(disk, { used: disk.size * 0.96 }))
const fullVolume = all(
  inGuest((guest) => {
    guest.own = { ...guest.own, mp0: 'nvme1:subvol-303-disk-1,mp=/srv/data,size=64G' }
  }),
  fault('data-disk-full', '303'),
  ({ sites }) => sites.home.insides.look('guest/303'),
  pause(seconds(30)),
)
const floodingLog = all(
  inGuest((guest) => {
    insideOf(guest).hasFloodingLog = true
  }),
  fullVolume,
)
const fullVm = all(
  fault('vm-disk-full', '103'),
  ({ sites }) => sites.home.insides.look('guest/103'),
  pause(seconds(30)),
)
const failedUnit = all(fault('unit-failed', '303'), ({ sites }) =>
  sites.home.insides.look('guest/303'),
)
const stoppedContainer: Cause = ({ world: { docker } }) =>
  docker.stop(docker.find('monitoring-prometheus-1')!)
const sickContainer: Cause = ({ world: { docker } }) =>
  Object.assign(docker.find('uptime-kuma')!, { health: 'unhealthy' })
const oldAcme = all(ails('certificate-old', 'agent'), ({ world }) =>
  Object.assign(world.node('agent')!.options, { acmedomain0: 'agent.example.org' }),
)
const newKernel: Cause = ({ world }) =>
  Object.assign(kernelOf(world.node('agent')!), { installed: '6.17.9-1-pve' })
const badKernel = all(
  ({ cluster }) => cluster.readNow('kernel'),
  pause(minutes(1)),
  ({ world }) => {
    const node = Object.assign(world.node('agent1')!, { badKernel: '6.17.9-1-pve' })
    kernelOf(node).installed = node.badKernel
  },
  call('node_reboot', { node: 'agent1' }),
  pause(minutes(4)),
  ({ cluster }) => cluster.readNow('kernel'),
  pause(minutes(2)),
)
const frozenScheduler: Cause = ({ world }) => {
  world.node('agent1').services.find(({ name }) => name === 'pvescheduler').isHanging = true
}
const uncheckedMount: Cause = ({ world, cluster }) => {
  world.node('Home').share = { mountedAt: 0 }
  world.storage('usb-storage').options = { path: '/mnt/nas/pve' }
  return cluster.readNow('storageConfigs')
}
const unmountedDisk = all(
  fault('mount-failed', '303'),
  ({ world }) => Object.assign(world.node('agent1').share, { isUnmounted: true }),
  crash,
  pause(minutes(1)),
  call('guest_start', { vmid: 303 }),
  pause(minutes(1)),
)
const keptFolder: Cause = ({ world }) => {
  const node = world.node('agent1')
  const inside = insideOf(systemOf(node))
  const onStart = () => delete node.share.keepers
  inside.units.push({ name: 'pages.service', tcp: [], udp: [], state: 'active', runs: 1, onStart })
  inside.hasDocker = true
  node.share = { keepers: ['container ai-llama-1', 'unit pages.service'] }
}
const RESTARTS = ['guest_docker_restart', 'guest_unit_restart']
const bootWithoutProxmox = all(
  call('node_shutdown', { node: 'agent1' }),
  pause(minutes(3)),
  ({ world }) => world.boot(world.node('agent1')),
  ({ world }) => world.mute(world.node('agent1'), false),
  fault('service-dead', 'agent1/pvescheduler'),
  pause(minutes(1)),
)
const suspendedPool: Cause = ({ world }) => poolFaultsOf(world.node('agent1')).add('suspended')
const withoutSsh: Cause = ({ replaceHostKey }) => replaceHostKey('agent1')
const shutDown = all(call('node_shutdown', { node: 'agent' }), pause(minutes(2)))

const changeNode = (change: (system: ReturnType<typeof systemOf>, at: number) => unknown): Cause =>
  all(
    pause(minutes(1)),
    ({ world, sites }) => {
      change(systemOf(world.node('agent1')), world.now())
      return sites.home.insides.look('node/agent1')
    },
    pause(seconds(10)),
  )
const editOnNode = (path: string): Cause => {
  const write = changeNode((system, at) => writeFile(system, path, `# ${at}\n`, at))
  return all(write, write)
}
const interruptDpkg: Cause = ({ world }) =>
  Object.assign(world.node('agent1'), { isDpkgInterrupted: true })
const upgradeLxc = changeNode(({ data }, at) => {
  data.upgrades = [{ name: 'lxc-pve', from: '0.9', to: '1.0', at }]
})
const setUnstartable = (damaged: boolean) => inGuest(({ disk }) => Object.assign(disk, { damaged }))
const setBroken = (isServiceBroken: boolean) =>
  inGuest((guest) => Object.assign(guest.data, { isServiceBroken }))
const failedLookup: Cause = ({ world }) =>
  routers.get(world).tasks.start({
    node: 'agent1',
    type: 'aptupdate',
    id: '',
    authid: 'root@pam',
    run: () => Promise.reject(new Error("Temporary failure resolving 'mirror.example'")),
  })

/** The case of a problem with one runbook. */
const runs = (
  kind: ProblemKind,
  cause: Cause,
  runbook: string,
  tools: string[],
  more: Partial<Case> = {},
): Case => ({ kind, cause, runs: { [runbook]: tools }, ...more })
/** The case of a problem with a `button` of its own. */
const offers = (
  kind: ProblemKind,
  cause: Cause,
  button: string,
  more: Partial<Case> = {},
): Case => ({ kind, cause, button, ...more })

/** The cases of a group follow each other in one cluster, which saves its start. */
const groups: Record<string, Case[]> = {
  'guests that are down': [
    runs('guest.crashed', fault('guest-crashed', '300'), 'start-guest', ['guest_start']),
    offers('guest.crashed', fault('guest-killed', '302'), 'guest_start'),
    offers('guest.stopped', fault('guest-vanished', '300'), 'guest_start'),
    runs('guest.crashed', wrongBridge, 'revert-change', ['change_revert']),
    runs('guest.io-error', fault('guest-halted', '103/io-error'), 'resume-guest', ['guest_resume']),
    runs('guest.panicked', fault('guest-halted', '103/guest-panicked'), 'reset-guest', [
      'guest_reset',
    ]),
    runs('guest.locked', fault('stale-lock', '302'), 'unlock-guest', ['guest_unlock']),
    offers('guest.locked', fault('stale-lock', '300'), 'guest_unlock'),
    runs('guest.disk', fullDisk, 'grow-disk', ['guest_disk_grow']),
    runs('guest.filesystem', fullVolume, 'grow-volume', ['guest_disk_grow']),
    runs('guest.filesystem', fullVm, 'grow-volume', ['guest_disk_grow']),
    runs('guest.crash-loop', crashLoop, 'raise-memory', ['guest_memory_raise', 'guest_start'], {
      stays: true,
    }),
  ],
  services: [
    runs('guest.unit-failed', failedUnit, 'restart-guest-unit', ['guest_unit_restart']),
    runs('guest.mount-missing', lateShare, 'mount-in-guest', ['guest_mount']),
    runs('container.unhealthy', sickContainer, 'restart-container', ['docker_restart']),
    runs('check.down', all(checked(103, 9090), stoppedContainer), 'restart-checked-service', [
      'guest_docker_start',
    ]),
    runs('check.down', hungContainer, 'restart-checked-service', ['guest_docker_restart']),
    runs(
      'guest.docker-loop',
      fault('docker-loop', 'uptime-kuma'),
      'restart-looping-container',
      ['guest_docker_restart'],
      { byHand: undo('docker-loop') },
    ),
    runs('guest.docker-down', fault('docker-crashed', 'uptime-kuma'), 'start-guest-container', [
      'guest_docker_start',
    ]),
    runs('check.down', all(checked(303, 8123), failedUnit), 'restart-checked-service', [
      'guest_unit_restart',
    ]),
    {
      kind: 'check.down',
      cause: all(checked(302, 80), fault('service-corrupt', '302')),
      runs: {
        'restart-checked-service': ['guest_unit_restart'],
        'reboot-guest': ['guest_reboot'],
        'find-working-backup': ['backup_find_working'],
        'restore-backup': ['guest_restore_over'],
      },
      inVain: 'guest_unit_restart',
    },
  ],
  'services that wait for another': [
    runs(
      'check.down',
      all(checkedPage(303, 8123), stalledUnit, pause(minutes(4))),
      'restart-needed-service',
      ['guest_unit_restart'],
    ),
    runs(
      'check.down',
      all(checkedPage(103, 3000), stalledContainer, pause(minutes(4))),
      'restart-needed-service',
      ['guest_docker_restart'],
    ),
  ],
  'the ladder': [
    {
      kind: 'check.down',
      cause: all(checkedPage(103, 2283), pause(minutes(1)), stubbornContainer),
      runs: {
        'restart-checked-service': ['guest_docker_restart'],
        'restart-application': ['application_restart'],
        'restart-docker': ['application_restart'],
      },
    },
  ],
  'virtual machines without a check': [
    runs(
      'guest.frozen-disks',
      ({ world }) => Object.assign(insideOf(world.guest(103)!), { isFrozen: true }),
      'thaw-guest',
      ['guest_thaw'],
    ),
    runs('guest.asleep', fault('guest-halted', '103/suspended'), 'resume-guest', ['guest_resume']),
    runs('guest.unresponsive', fault('guest-halted', '103/frozen'), 'force-restart', [
      'guest_stop_frozen',
      'guest_start',
    ]),
  ],
  'virtual machines that stand still': [
    runs(
      'check.down',
      all(checked(103, 3000), fault('guest-halted', '103/suspended')),
      'resume-guest',
      ['guest_resume'],
    ),
    runs(
      'check.down',
      all(pause(minutes(5)), fault('guest-halted', '103/frozen')),
      'force-restart',
      ['guest_stop_frozen', 'guest_start'],
    ),
  ],
  'containers of a guest that is no container host': [
    runs('guest.docker-down', all(noContainerHost, sickContainer), 'start-guest-container', [
      'guest_docker_restart',
    ]),
  ],
  'services after a change by hand': [
    runs('check.down', afterSurvey(303, 8123, 'config-typo'), 'take-back-change', [
      'change_revert',
    ]),
    runs('check.down', afterSurvey(302, 80, 'updated-by-hand'), 'take-back-change', [
      'change_revert',
    ]),
    runs('guest.file-rejected', badValue, 'revert-rejected-file', ['change_revert']),
    runs('check.down', lostFolder, 'remake-lost-folder', ['change_revert']),
    runs('guest.folder-not-kept', pause(minutes(6)), 'create-folder-at-boot', ['guest_file_edit']),
  ],
  'data that was moved': [
    runs('guest.data-missing', movedData, 'move-data-back', ['change_revert']),
  ],
  'services after a boot': [
    runs('check.down', all(checked(303, 8123), afterBoot({})), 'restart-checked-service', [
      'guest_unit_restart',
    ]),
    runs('guest.unit-not-enabled', pause(minutes(1)), 'enable-unit', ['guest_unit_enable']),
    runs('check.down', afterBoot({ pidFile: '/var/lib/app/server.pid' }), 'clear-old-lock', [
      'change_revert',
    ]),
  ],
  'Home Assistant OS': [
    runs('check.down', badIntegration, 'start-in-safe-mode', ['guest_docker_restart']),
    runs('guest.supervisor-silent', silentSupervisor, 'restart-supervisor', [
      'guest_docker_restart',
    ]),
    runs('guest.read-only', fault('disk-read-only', '103'), 'reboot-guest', ['guest_reboot']),
  ],
  'services after an update': [
    {
      kind: 'check.down',
      cause: cancelledUpdate,
      runs: {
        'restart-checked-service': ['guest_unit_restart'],
        'reboot-guest': ['guest_reboot'],
        'roll-back-update': ['guest_rollback'],
      },
      inVain: 'guest_unit_restart',
    },
  ],
  'services with a snapshot of the owner': [
    {
      kind: 'check.down',
      cause: all(
        checked(303, 8123),
        call('guest_snapshot', { vmid: 303, name: 'mine' }),
        pause(minutes(2)),
        inGuest((guest) => Object.assign(guest, { data: { isServiceBroken: true } })),
        inGuest((guest) =>
          Object.assign(insideOf(guest).units[0]!, { state: 'failed', isBroken: true }),
        ),
      ),
      runs: {
        'restart-checked-service': ['guest_unit_restart'],
        'roll-back-snapshot': ['guest_rollback'],
      },
      inVain: 'guest_unit_restart',
    },
  ],
  'services after an update of their image': [
    {
      kind: 'check.down',
      cause: lateBadImage,
      runs: {
        'restart-checked-service': ['guest_docker_start'],
        'revert-images': ['guest_update_revert'],
      },
      inVain: 'guest_docker_start',
    },
  ],
  'services after an update without a snapshot': [
    {
      kind: 'check.down',
      cause: all(async ({ world }) => {
        world.storage('nvme1').type = 'lvm'
      }, cancelledUpdate),
      runs: {
        'restart-checked-service': ['guest_unit_restart'],
        'roll-back-update': ['guest_restore_over'],
      },
      inVain: 'guest_unit_restart',
    },
  ],
  'disks of nodes': [
    runs('mount.unchecked', uncheckedMount, 'require-mount', ['storage_require_mount']),
    runs('node.disk', ails('log-floods'), 'empty-log', ['space_free'], { of: 'agent1' }),
    runs('mount.failed', unmountedDisk, 'mount-again', ['mount_start', 'guest_start']),
    runs('pool.suspended', suspendedPool, 'resume-pool', ['pool_resume']),
  ],
  'sick nodes': [
    runs('node.ssh-key', ails('key-in-pmxcfs'), 'copy-ssh-key', ['ssh_key_copy']),
    runs('node.sick', fault('service-dead', 'agent/pvescheduler'), 'start-proxmox', [
      'service_start',
    ]),
    runs('node.sick', ails('web-blank'), 'reinstall-package', ['change_revert']),
    runs('node.sick', frozenScheduler, 'start-proxmox', ['service_restart']),
    runs('node.sick', bootWithoutProxmox, 'start-proxmox', ['guest_start']),
  ],
  'an interrupted dpkg': [
    runs('node.next-boot', interruptDpkg, 'finish-installation', ['change_revert']),
  ],
  nodes: [
    offers('node.down', shutDown, 'wake_node'),
    runs('node.silent', fault('pvestatd-hangs', 'agent'), 'restart-pvestatd', ['service_restart']),
    runs('node.api', fault('service-dead', 'agent/pveproxy'), 'start-api', ['service_start']),
    runs('node.lost', fault('node-down', 'agent'), 'wake-node', ['wake_node']),
    offers('node.lost', fault('node-down', 'Home'), 'wake_node'),
    runs('updates.reboot', newKernel, 'rolling-reboot', ['node_rolling_reboot']),
    runs('node.restarted', powerCut, 'start-guests', ['guest_start'], {
      of: 'agent1',
      stays: true,
    }),
  ],
  'a changed node: files': [
    runs(
      'mount.failed',
      all(editOnNode('/etc/fstab'), fault('mount-failed', '303'), pause(seconds(45))),
      'revert-and-mount',
      ['change_revert', 'mount_start', 'guest_reboot'],
    ),
    runs(
      'task.failed',
      all(editOnNode('/etc/resolv.conf'), failedLookup, pause(minutes(1))),
      'revert-resolver',
      ['change_revert'],
      { stays: true },
    ),
  ],
  'a changed node: no disk': [
    runs('mount.failed', all(editOnNode('/etc/fstab'), unmountedDisk), 'revert-and-mount', [
      'guest_start',
    ]),
  ],
  'a bare folder': [runs('mount.failed', keptFolder, 'mount-again', RESTARTS)],
  'a changed node: a bare folder': [
    runs('mount.failed', all(editOnNode('/etc/fstab'), keptFolder), 'revert-and-mount', RESTARTS),
  ],
  'a changed node: no start': [
    runs(
      'guest.crashed',
      all(
        upgradeLxc,
        setUnstartable(true),
        fault('guest-crashed', '303'),
        pause(minutes(1)),
        call('guest_start', { vmid: 303 }),
        pause(minutes(1)),
      ),
      'revert-node-change',
      ['change_revert', 'guest_start'],
      { byHand: setUnstartable(false) },
    ),
  ],
  'a changed node: no service': [
    runs(
      'check.down',
      all(
        checked(303, 8123),
        upgradeLxc,
        setBroken(true),
        call('guest_reboot', { vmid: 303 }),
        pause(minutes(6)),
      ),
      'revert-node-change',
      ['change_revert', 'guest_reboot'],
      { byHand: setBroken(false) },
    ),
  ],
  'a bad kernel': [runs('guest.stopped', badKernel, 'boot-former-kernel', ['node_reboot'])],
  'what probes find': [
    runs('service.failed', ails('service-failed'), 'start-service', ['guest_unit_restart']),
    runs('service.failed', crashedCron, 'start-service', ['service_start']),
    runs('node.log', ails('log-large'), 'trim-log', ['journal_trim']),
    runs('node.disk', ails('root-full'), 'clean-root-disk', [
      'package_cache_clean',
      'kernels_remove',
    ]),
    runs('clock.wrong', ails('clock-wrong'), 'set-clock', ['time_sync']),
    runs('certificate.expiring', ails('certificate-old'), 'renew-certificate', [
      'certificate_restore',
    ]),
    runs('certificate.expiring', oldAcme, 'renew-certificate', ['certificate_renew']),
    runs('certificate.key', ails('key-unreadable'), 'replace-certificate', ['certificate_restore']),
    runs('network.hangs', ails('card-hangs'), 'relieve-network-card', ['offload_off'], {
      persist: 'offload_persist',
    }),
    runs('network.hangs', ails('card-stuck', 'agent'), 'relieve-network-card', ['link_reset'], {
      of: 'agent',
    }),
    runs('docker.blocks', ails('docker-blocks'), 'open-bridge', ['bridge_allow'], {
      persist: 'bridge_persist',
    }),
    runs('disk.hidden', ails('usb-hidden'), 'reset-usb', ['usb_reset']),
    runs('bridge.loose-ports', ails('ports-loose'), 'attach-guests', ['bridge_attach']),
    runs('share.silent', ails('share-silent'), 'release-share', ['share_release']),
    runs('mount.failed', all(fault('mount-failed', '303'), pause(seconds(45))), 'mount-again', [
      'mount_start',
      'guest_reboot',
    ]),
    runs('node.no-evidence', ails('no-evidence'), 'crash-evidence', ['crash_evidence']),
    runs('ssh.passwords', ails('ssh-passwords'), 'disable-ssh-passwords', ['ssh_passwords_off']),
    runs('replication.failed', ails('replication-fails'), 'run-replication', ['replication_run']),
    offers('updates.security', ails('updates-waiting'), 'page'),
  ],
  'updates without SSH': [
    offers('updates.waiting', all(ails('updates-waiting'), withoutSsh), 'page'),
  ],
  'a storage that is read less often than its repair waits': [
    runs('storage.away', fault('storage-unplugged'), 'scan-storage', ['storage_scan'], {
      byHand: undo('storage-unplugged'),
    }),
  ],
  'storages and backups': [
    runs('storage.full', ails('pool-untrimmed', 'pve'), 'trim-thin-pools', ['thin_trim'], {
      of: 'local-lvm',
    }),
    offers('guest.no-backup', () => {}, 'backup_job_add', { of: '303', stays: true }),
    offers('guest.no-backup', () => {}, 'guest_backup', { of: '303' }),
    runs('backup.failed', failedBackup, 'retry-backup', ['guest_backup'], { of: '303' }),
    offers('backup.test-not-run', testWithoutRoom, 'backup_test', { byHand: undo('storage-full') }),
    offers('backup.test-failed', failedTest, 'page'),
    offers('guest.old-backup', oldBackups, 'guest_backup', { of: '302' }),
    offers('backup.no-job', droppedOut, 'page'),
    runs('backup.stalled', fault('backup-hangs', '103'), 'cancel-backup', ['cancel_task']),
  ],
  'a failed restore': [
    offers('job.failed', failedRestore, 'page'),
    offers('job.failed', all(checked(302, 80), failedRestore), 'backup_find_working', {
      of: 'job/2',
    }),
  ],
  'backup servers': [
    runs('pbs.datastore-full', fault('pbs-datastore-full'), 'collect-garbage', [
      'backup_server_run',
    ]),
    runs(
      'pbs.job-failed',
      fault('pbs-sync-fails'),
      'run-backup-server-job',
      ['backup_server_run'],
      { byHand: undo('pbs-sync-fails') },
    ),
    runs(
      'pbs.verification-failed',
      fault('pbs-verify-fails'),
      'verify-backups-again',
      ['backup_server_verify'],
      { byHand: undo('pbs-verify-fails') },
    ),
  ],
  logs: [runs('guest.filesystem', floodingLog, 'empty-log', ['space_free'])],
}

test('each tool of each runbook has a case, and so has each button and each lasting fix', () => {
  const covered = Object.values(groups)
    .flat()
    .flatMap(({ kind, runs = {}, button, persist }) => [
      ...Object.entries(runs).flatMap(([name, tools]) => tools.map((tool) => `${name}: ${tool}`)),
      button && `button of ${kind}`,
      persist && `lasting fix of ${kind}`,
    ])
  const needed = [
    ...runbooks.flatMap(({ name, tools }) => tools.map((tool) => `${name}: ${tool}`)),
    ...kinds.filter((kind) => kindInfo(kind).button).map((kind) => `button of ${kind}`),
    ...kinds.filter((kind) => kindInfo(kind).persist).map((kind) => `lasting fix of ${kind}`),
  ]
  assert.equal(
    needed.filter((one) => !covered.includes(one)),
    [],
  )
})

/** Waits for all that a button starts. Returns the actions. */
const press = async (stage: Stage, { post }: Browser, path: string, fields = {}) => {
  const { tools, jobs, safety } = stage
  const before = tools.since(0).map(({ id }) => id)
  const actions = () => tools.since(0).filter(({ id }) => !before.includes(id))
  const { status } = await post(path, fields)
  assert.ok(status < 400, `${path} answers ${status}`)
  const isIdle = () =>
    jobs.open().length === 0 &&
    safety.approvals.waiting().length === 0 &&
    actions().every(({ state }) => state !== 'running')
  await stage.pass(seconds(1))
  assert.ok(await stage.pass(minutes(15), isIdle), `${path} does not end`)
  return actions()
}

const play = async (stage: Stage, browser: Browser, one: Case) => {
  const { kind, of = '', cause, byHand, runs = {}, button, persist, inVain, stays } = one
  const { incidents } = stage
  const find = (): PresentProblem | undefined =>
    incidents.problems().find((p) => p.kind === kind && p.object.endsWith(of))
  await cause(stage)
  // Hours until a probe is due would be half of the work.
  await stage.cluster.readNow(topicOf(kind))
  assert.ok(await waitFor(stage, find), 'the rules do not find it')
  const { incident } = find()!
  // Readings that end at the same moment are judged in the next pass of the rules.
  await stage.pass(seconds(1))
  await byHand?.(stage)

  const calls = async (tools: string[], path: string, fields = {}) => {
    const actions = await press(stage, browser, path, fields)
    for (const tool of tools) {
      const { state, text } = actions.find((action) => action.tool === tool) ?? {}
      const why = text ?? stage.runbooks.jobOf(incident)?.text
      const expected = tool === inVain ? ['failed', 'warnings'] : ['done']
      assert.ok(expected.includes(state ?? ''), `${tool}: ${why}`)
    }
  }
  const page = () => browser.read(paths.incident(incident))

  for (const [name, tools] of Object.entries(runs)) {
    // A button of the kind takes the place of that of its runbook, which a script can still start.
    const isHidden = kindInfo(kind).button && kindInfo(kind).repair?.name === name
    const path = isHidden
      ? paths.incidentAction(incident, 'repair')
      : paths.incidentRepair(incident, name)
    // The page of a full root disk has its list of items in place of this button.
    const offers = await (kind === 'node.disk' ? browser.read(paths.incidents()) : page())
    const isOffered = offers.replace(/&amp;shown=[\w-]+/g, '').includes(`action="${path}"`)
    assert.ok(isHidden || isOffered, `${name} is not offered`)
    await calls(tools, path)
    const job = stage.runbooks.jobOf(incident)!
    assert.is(inputOf(job).runbook, name)
    if (name === Object.keys(runs).at(-1)) assert.is(job.state, 'done', job.text)
  }
  if (button) {
    const { path, isPage } = find()!.step!.button!
    assert.ok((await page()).includes(`="${path}"`), `${path} is not offered`)
    if (isPage) return assert.is((await browser.ask(path)).status, 200)
    await calls([button], path)
  }
  if (!stays) {
    // Otherwise the next reading of a probe is hours away.
    await browser.post(paths.incidentAction(incident, 'check'))
    assert.ok(await waitFor(stage, () => !find()), 'the problem is still there')
  }
  for (const state of persist ? ['permanent', 'undone'] : [])
    await calls([persist!], paths.incidentFix(incident), { state })
}

/** Their waits are too short for rare polls. */
const AT_USUAL_PACE = ['updates without SSH', 'storages and backups']

for (const [name, cases] of Object.entries(groups))
  test(`every button works: ${name}`, async () => {
    const stage = await open({
      isDemo: true,
      isIdle: true,
      // A unit that Jarvis has once seen enabled would stay off.
      prepare(world) {
        if (name === 'services after a boot') insideOf(world.guest(303)).units[0].isDisabled = true
      },
      hasApplications: name === 'the ladder',
      hasFiles:
        name.startsWith('a changed node') ||
        name === 'Home Assistant OS' ||
        name === 'the ladder' ||
        name === 'data that was moved' ||
        name === 'services after a change by hand',
      // A stalled backup shows only in two readings of this probe.
      probes:
        name === 'sick nodes'
          ? ['checkup', 'lacksSpareKey']
          : ['runningBackups', 'dockerBlocksGuests', 'boot'],
      pollsRarely: !AT_USUAL_PACE.includes(name),
    })
    const browser = await browserOf(stage, stage.website().site)
    stage.bus.on('approval.requested', ({ id }) => void approveIn(stage, browser, id))
    if (name === 'backup servers') stage.backupServers.start()
    const dead: string[] = []
    for (const one of cases) {
      await play(stage, browser, one).catch(({ message }) => dead.push(`${one.kind}: ${message}`))
    }
    assert.equal(dead, [])
  })

test.run()
