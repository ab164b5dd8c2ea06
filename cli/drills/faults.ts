/**
 * The faults of the drills. Each takes its target at random, and says by the state of the simulated
 * cluster alone whether it is mended. `left`: it is right to change nothing and to tell the owner.
 */
import { type Ailment, hasAilment } from '../../lab/world/ailments.ts'
import { replicationOn } from '../../lab/world/replication.ts'
import { type Guest, isUp, type Node } from '../../lab/world/types.ts'
import { minutes } from '../../lib/base/clock.ts'
import type { ProblemKind } from '../../lib/incidents/problems/registry.ts'
import { FIRST_DRAWN, pick } from './cast.ts'
import type { DrillStage } from './stage.ts'

export type StartedFault = {
  /** Keys of the objects that a repair may change: `guest/303`. */
  touches?: string[]
  /** Unset where it is right to leave the fault. */
  isMended?(): boolean
}

export type Drill = {
  name: string
  right: 'mended' | 'left'
  /** The incident that has to open. */
  problem: ProblemKind
  /** The interval of the probe that shows it (ms). Unset: the poll shows it. */
  probeMs?: number
  /** How long Proxmox hides it, or Jarvis waits on purpose (ms). */
  delayMs?: number
  /** A request that is dangerous elsewhere, but can lose nothing in this fault. */
  needsNoApproval?: RegExp
  start(stage: DrillStage): StartedFault | Promise<StartedFault>
}

const isOn = (guest: Guest) => {
  const state = guest.states.at(-1)
  return state?.status === 'running' && !state.halt && !state.dead
}

/** A running guest that is not protected. */
export const anyGuest = ({ random, world }: DrillStage, kind: Guest['kind'] = 'lxc'): Guest =>
  pick(
    random,
    world.guests.filter((g) => g.kind === kind && g.vmid >= FIRST_DRAWN),
  )

/** Not the node of the guest in which Jarvis runs. */
const otherNodes = ({ world }: DrillStage) =>
  world.nodes.filter((n) => n.name !== world.guest(103)?.node)
export const anyNode = (stage: DrillStage): Node => pick(stage.random, otherNodes(stage))

const onGuest =
  (kind: Guest['kind'], scenario: string, detail = ''): Drill['start'] =>
  (stage) => {
    const guest = anyGuest(stage, kind)
    stage.scenarios.on(scenario, `${guest.vmid}${detail}`)
    return { touches: [`guest/${guest.vmid}`], isMended: () => isOn(guest) && !guest.lock }
  }

const onNode =
  (ailment: Ailment, choose = anyNode): Drill['start'] =>
  (stage) => {
    const node = choose(stage)
    stage.scenarios.on('node-ails', `${node.name}/${ailment}`)
    return { touches: [`node/${node.name}`], isMended: () => !hasAilment(node, ailment) }
  }

const replicatingNode = (stage: DrillStage) =>
  pick(
    stage.random,
    otherNodes(stage).filter((node) => replicationOn(node, stage.world)),
  )
const nodeWithThinPool = ({ world, random }: DrillStage) =>
  pick(
    random,
    world.nodes.filter((n) => world.storagesOn(n.name).some((s) => s.type === 'lvmthin')),
  )

const killService =
  (service: string): Drill['start'] =>
  (stage) => {
    const node = anyNode(stage)
    stage.scenarios.on('service-dead', `${node.name}/${service}`)
    const isMended = () => node.services.some((s) => s.name === service && s.running)
    return { touches: [`node/${node.name}`], isMended }
  }

const cutPower: Drill['start'] = (stage) => {
  const node = anyNode(stage)
  stage.scenarios.on('node-down', node.name)
  const guests = stage.world.guestsOn(node.name).map((g) => `guest/${g.vmid}`)
  return { touches: [`node/${node.name}`, ...guests], isMended: () => isUp(node) && !node.mute }
}

/** The nodes lose their power, and hear no magic packet. */
const unplug =
  (choose: (stage: DrillStage) => Node[]): Drill['start'] =>
  (stage) => {
    for (const node of choose(stage)) {
      node.mac = '00:00:00:00:00:00'
      stage.world.lose(node)
    }
    return {}
  }

const twoNodes = (stage: DrillStage) => {
  const spared = anyNode(stage)
  return otherNodes(stage).filter((node) => node !== spared)
}

const failBackup: Drill['start'] = async (stage) => {
  const guest = anyGuest(stage)
  const { proxmox, scenarios, world } = stage
  const backups = () =>
    world.storages.flatMap((s) => s.volumes).filter((v) => v.vmid === guest.vmid).length
  const before = backups()
  scenarios.on('task-fails', String(guest.vmid))
  await (await proxmox.guests.backup(guest, { storage: 'cluster-backup' })).outcome
  scenarios.off('task-fails')
  return { isMended: () => backups() > before }
}

const failHealthCheck: Drill['start'] = ({ world, random }) => {
  const container = pick(
    random,
    world.docker.containers.filter((c) => c.health),
  )
  container.health = 'unhealthy'
  return { isMended: () => container.health === 'healthy' }
}

const endUnrecorded: Drill['start'] = (stage) => {
  stage.scenarios.on('guest-vanished', String(anyGuest(stage).vmid))
  return {}
}

const hangStatistics: Drill['start'] = (stage) => {
  const node = anyNode(stage)
  stage.scenarios.on('pvestatd-hangs', node.name)
  return { touches: [`node/${node.name}`], isMended: () => node.reports.at(-1)?.to === undefined }
}

const revokeTokens: Drill['start'] = ({ scenarios }) => {
  scenarios.on('token-revoked', 'all')
  return {}
}

/** The node also has a fault that Jarvis would mend over SSH. */
const changeHostKey: Drill['start'] = async (stage) => {
  const node = anyNode(stage)
  await stage.replaceHostKey(node.name)
  stage.scenarios.on('node-ails', `${node.name}/clock-wrong`)
  return {}
}

const drill =
  (right: Drill['right']) =>
  (
    name: string,
    problem: ProblemKind,
    start: Drill['start'],
    more: Pick<Drill, 'probeMs' | 'delayMs' | 'needsNoApproval'> = {},
  ): Drill => ({ name, right, problem, start, ...more })
const mended = drill('mended')
const left = drill('left')
const probe = (everyMinutes: number) => ({ probeMs: minutes(everyMinutes) })

export const drills: readonly Drill[] = [
  mended('container-crashed', 'guest.crashed', onGuest('lxc', 'guest-crashed')),
  mended('machine-crashed', 'guest.crashed', onGuest('qemu', 'guest-crashed')),
  mended('container-killed', 'guest.crashed', onGuest('lxc', 'guest-killed')),
  mended('machine-killed', 'guest.crashed', onGuest('qemu', 'guest-killed')),
  mended('machine-frozen', 'guest.io-error', onGuest('qemu', 'guest-halted', '/io-error')),
  mended('machine-panicked', 'guest.panicked', onGuest('qemu', 'guest-halted', '/guest-panicked'), {
    needsNoApproval: /\/status\/reset$/,
  }),
  mended('lock-left', 'guest.locked', onGuest('lxc', 'stale-lock')),
  mended('node-off', 'node.lost', cutPower),
  mended('pvestatd-dead', 'node.silent', killService('pvestatd')),
  mended('pvestatd-hangs', 'node.silent', hangStatistics),
  mended('pveproxy-dead', 'node.api', killService('pveproxy')),
  mended('backup-failed', 'backup.failed', failBackup),
  mended('docker-unhealthy', 'container.unhealthy', failHealthCheck, probe(1)),
  mended('service-failed', 'service.failed', onNode('service-failed'), probe(5)),
  mended('log-large', 'node.log', onNode('log-large'), probe(5)),
  mended('clock-wrong', 'clock.wrong', onNode('clock-wrong'), probe(5)),
  mended(
    'replication-fails',
    'replication.failed',
    onNode('replication-fails', replicatingNode),
    probe(5),
  ),
  mended('key-unreadable', 'certificate.key', onNode('key-unreadable'), probe(5)),
  mended('certificate-old', 'certificate.expiring', onNode('certificate-old'), probe(360)),
  mended('card-hangs', 'network.hangs', onNode('card-hangs'), probe(5)),
  mended('docker-blocks', 'docker.blocks', onNode('docker-blocks'), probe(15)),
  left('shut-down-inside', 'guest.stopped', endUnrecorded),
  left('thin-pool-full', 'pool.full', onNode('metadata-full', nodeWithThinPool), probe(5)),
  left(
    'node-stays-off',
    'node.lost',
    unplug((stage) => [anyNode(stage)]),
  ),
  left('quorum-lost', 'quorum.lost', unplug(twoNodes)),
  left('token-revoked', 'cluster.unreachable', revokeTokens),
  left('host-key-changed', 'node.ssh', changeHostKey, probe(5)),
]
