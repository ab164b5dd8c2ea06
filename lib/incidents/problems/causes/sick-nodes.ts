/** What the API shows of a sick node belongs to the incident that names the cause. Pure. */
import { keyOf } from '../../../base/keys.ts'
import { API_URLS, GUEST_UNIT, NODE_UNITS } from '../../../cluster/probes/checkup/script.ts'
import { OF_API } from '../details/checkups.ts'
import type { Problem } from '../problems.ts'
import type { ProblemKind } from '../registry.ts'
import type { Scene } from '../types.ts'
import type { FindLinks } from './graph.ts'
import { lostNodes } from './quorum.ts'

const explains = (sick: Problem, problem: Problem, scene: Scene): boolean => {
  const { kind, object, detail = '', failedStart } = problem
  if (kind === 'guest.stopped' && !failedStart)
    return sick.waitingGuests?.some((vmid) => keyOf('guest', vmid) === object) === true
  if (sick.cause === 'guests') return false
  if (object !== sick.object && object !== 'cluster') return false
  const units = sick.proxmoxFaults?.map(({ subject }) => subject) ?? ['corosync']
  if (kind === 'service.failed')
    return units.includes(detail.replace(/\.service$/, '')) || isLeftOver(detail, units)
  if (kind === 'certificate.key') return sick.cause === 'key' || units.includes('pve-cluster')
  if (kind === 'node.disk') return sick.cause === 'disk'
  if (kind === 'node.next-boot') return sick.cause === 'name' && detail === 'name'
  if (kind === 'node.silent' && units.includes('pvestatd')) return true
  if (kind === 'quorum.lost') return units.includes('corosync') && lostNodes(scene).length === 0
  const isOfBoot = units.includes(GUEST_UNIT) && units.some((unit) => unit in API_URLS)
  const isDeep =
    isOfBoot || sick.cause === 'disk' || (sick.cause !== 'web' && !NODE_UNITS.includes(units[0]!))
  return isDeep && [...OF_API, 'cluster.hidden'].includes(kind)
}

/** No unit of Proxmox can start without pmxcfs. */
const isLeftOver = (unit: string, dead: readonly string[]): boolean =>
  dead.includes('pve-cluster') && unit.startsWith('pve')

/** The boot checks do not run on a node without its API, so the warning that has come true is no finding now. */
const listWarnings = (sick: Problem, scene: Scene): Problem[] =>
  (scene.openOn?.('node.next-boot', sick.object) ?? []) as Problem[]

export const linkSickNodes: FindLinks = (problems, scene) => {
  const ofKind = (kind: ProblemKind, detail?: string): Problem[] =>
    problems.filter((one) => one.kind === kind && (!detail || one.detail === detail))
  return [
    ...ofKind('node.sick').map((sick) => ({
      causes: [sick],
      effects: [...problems, ...listWarnings(sick, scene)].filter((one) =>
        explains(sick, one, scene),
      ),
    })),
    // The API of the only node is that of the cluster.
    {
      causes: scene.snapshot.cluster.standalone ? ofKind('cluster.unreachable') : [],
      effects: ofKind('node.api'),
    },
    // Proxmox cannot list its members while its host name has no address.
    {
      causes: ofKind('node.next-boot', 'name').slice(0, 1),
      effects: ofKind('cluster.hidden', 'status'),
    },
  ]
}
