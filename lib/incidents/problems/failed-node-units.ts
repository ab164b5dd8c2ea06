/** Failed units of a node. A look judges its applications, and a probe the units of Proxmox. */

import { nameOf } from '../../base/sanitize.ts'
import { isServiceOutage } from '../../base/sentences/problem.ts'
import { downUnitsOf } from '../../cluster/inside/faults.ts'
import { isOfProxmox } from '../../cluster/inside/node-units.ts'
import { findNameInApi, mountPathOf } from '../../cluster/probes/commands/failed-units.ts'
import { isOpen, isUnderWork } from '../diagnosis/scene.ts'
import { about, isKnownOn } from './fact-rules.ts'
import { type ManualFor, sh } from './manual.ts'
import { nodeKey, onlineNodes, seesNode } from './scene.ts'
import { failedUnitRule } from './subjects/inside.ts'
import type { Finding, ProblemRule, Scene } from './types.ts'
import { pageLine } from './words.ts'

const KIND = 'service.failed'

/** Commands tell of every unit; without SSH the API tells at least of those that Proxmox needs. */
const failedOn = ({ probes }: Scene, node: string): string[] => {
  const units = probes.node('failedUnits', node)
  if (units.isKnown) return units.value
  const services = probes.node('failedServices', node)
  return services.isKnown ? services.value : []
}

/** A name without the type of its unit has come from the API. */
const isToldByApi = (scene: Scene, object: string, unit: string): boolean =>
  (!unit.includes('.') || findNameInApi(unit) !== undefined) &&
  isKnownOn(scene, 'failedServices', object)

const hasOwnRunbook = (finding: Finding, scene: Scene): boolean =>
  scene.hasOwnRunbook?.({ ...finding, id: '', kind: KIND }) === true

/** The probe sees neither a loop nor a frozen unit, so it cannot end what a look has found. */
const isLeftToLook = (scene: Scene, object: string, unit: string): boolean => {
  if (!scene.inside || !unit.endsWith('.service') || isOfProxmox(unit)) return false
  const open = scene.openOn?.(KIND, object).find(({ id }) => id === `${KIND} ${object} ${unit}`)
  if (open && isServiceOutage(open)) return true
  return !scene.obstacleOf?.(object) && !scene.inside(object)?.incomplete?.includes('units')
}

/** A look reports only the first few of its failed units. */
const isDownInLook = (scene: Scene, object: string, unit: string): boolean => {
  const inside = scene.inside?.(object)
  return inside !== undefined && downUnitsOf(inside).some(({ name }) => name === unit)
}

const isFailedInLook = ({ inside }: Scene, { object, detail }: Finding): boolean =>
  inside?.(object)?.units?.some(({ name, state }) => name === detail && state === 'failed') === true

/** A socket fails with the service that it starts, and listens again although that service still cannot run. */
const followsItsService = (scene: Scene, object: string, unit: string): boolean => {
  const service = unit.replace(/\.socket$/, '.service')
  return (
    service !== unit &&
    (isDownInLook(scene, object, service) || isOpen(scene, KIND, object, service))
  )
}

const findByProbe = (scene: Scene): Finding[] =>
  onlineNodes(scene).flatMap((node) =>
    failedOn(scene, node.name).flatMap((unit) => {
      const object = nodeKey(node)
      const isSurplus = isDownInLook(scene, object, unit) && !isUnderWork(object, scene)
      if (isLeftToLook(scene, object, unit) && !isSurplus) return []
      if (followsItsService(scene, object, unit)) return []
      const finding = about(node, {
        says: `has a failed service (${nameOf(unit)})`,
        evidence: [pageLine('Service', nameOf(unit))],
        nextStep: `See why, then start it again: systemctl status ${nameOf(unit)}`,
        detail: nameOf(unit),
      })
      // A mount has a problem of its own kind.
      return mountPathOf(unit) !== undefined && !hasOwnRunbook(finding, scene) ? [] : finding
    }),
  )

const byLook = failedUnitRule.onNodes

export const failedOnNode: ProblemRule = {
  reads: 'failedUnits',
  find(scene) {
    // An owner's runbook for this kind also runs for a job.
    const seen = byLook
      .find(scene)
      .map((one) => ({ ...one, hasNotFailed: !isFailedInLook(scene, one) }))
      .map((one) => (hasOwnRunbook(one, scene) ? { ...one, mayRepair: undefined } : one))
    const others = findByProbe(scene).filter(
      ({ object, detail }) => !seen.some((one) => one.object === object && one.detail === detail),
    )
    return [...seen, ...others]
  },
  sees: seesNode,
  seesPart: (scene, object, unit) =>
    isLeftToLook(scene, object, unit)
      ? byLook.sees(scene, object) && byLook.seesPart?.(scene, object, unit) !== false
      : !followsItsService(scene, object, unit) &&
        (isKnownOn(scene, 'failedUnits', object) || isToldByApi(scene, object, unit)),
}

export const restartOnNode: ManualFor = ({ detail }) => ({
  commands: [
    ['See why it failed', sh`journalctl -e --unit=${detail}`],
    ['Start it', sh`systemctl restart -- ${detail.replace(/\.service$/, '')}`],
  ],
  tab: 'node/services',
})
