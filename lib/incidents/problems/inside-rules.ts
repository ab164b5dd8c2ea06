/** What the rules about the inside of guests share. */

import { minutes, seconds } from '../../base/clock.ts'
import { isKeyOf } from '../../base/keys.ts'
import type { Inside, InsidePart } from '../../cluster/inside/types.ts'
import { machineKey } from '../../cluster/machine.ts'
import {
  findMachine,
  listNodeMachines,
  type MachineState,
  nameMachine,
} from '../../cluster/state/machines.ts'
import { rewordForNode } from '../diagnosis/node-words.ts'
import type { Outage } from '../diagnosis/record.ts'
import { isOpen, isUnderWork, seesMachine } from '../diagnosis/scene.ts'
import { findFailed, nameKind } from '../diagnosis/service-kinds.ts'
import { decideStep, isUnasked } from '../repairs/decide.ts'
import { type Definition, lasting } from './define.ts'
import { type ProblemTarget, sh } from './manual.ts'
import type { Assessment, Finding, ProblemRule, Scene } from './types.ts'

/** The look that confirms a new finding follows after a minute. */
export const CONFIRMED = lasting(seconds(90), minutes(2))

/** Per kind, so that one guest cannot flood the incidents. `guest.many-problems` names the rest. */
export const MAX_PER_GUEST = 5

export type Judge = (inside: Inside, guest: MachineState, scene: Scene) => Assessment[]

/** Services end with their guest, while a disk stays full. */
const isOnDisk = (part: InsidePart): boolean => part === 'fileSystems' || part === 'readOnly'

/** The rule judges guests, and its twin judges nodes. */
export type InsideRule = ProblemRule & { onNodes: ProblemRule }

export const insideRule = (
  parts: readonly InsidePart[],
  judge: Judge,
  {
    outlastsStop = parts.some(isOnDisk),
    seesPart,
  }: Pick<ProblemRule, 'seesPart'> & { outlastsStop?: boolean } = {},
): InsideRule => {
  const findIn = (machines: readonly MachineState[], scene: Scene): Finding[] =>
    machines.flatMap((machine) => {
      const object = machineKey(machine)
      // The job judges the machine itself, and undoes what it has broken.
      const inside = isUnderWork(object, scene) ? undefined : scene.inside?.(object)
      return (inside ? judge(inside, machine, scene) : []).map(
        (one): Finding => ({ object, name: nameMachine(machine), severity: 'warn', ...one }),
      )
    })
  const rule: ProblemRule = {
    reads: 'inside',
    find: (scene) => findIn(scene.snapshot.guests, scene),
    sees(scene, object) {
      if (!seesMachine(scene, object)) return false
      const machine = findMachine(scene.snapshot, object)
      if (!machine || !scene.inside) return true
      if (isUnderWork(object, scene)) return false
      if (machine.condition === 'stopped') return !outlastsStop
      const inside = scene.inside(object)
      if (inside?.isFromAgent && !(inside.fileSystems && parts.includes('fileSystems')))
        return false
      return inside !== undefined && !parts.some((part) => inside.incomplete?.includes(part))
    },
  }
  if (seesPart) rule.seesPart = seesPart
  const find: ProblemRule['find'] = (scene) => findIn(listNodeMachines(scene.snapshot), scene)
  return { ...rule, onNodes: { ...rule, find } }
}

/** Returns the same problem for the applications on a node. */
export const defineOnNodes = (ofGuests: Definition, title: string): Definition => {
  const { rule, recovery } = ofGuests
  const onNodes = { ...ofGuests, title, rule: (rule as InsideRule).onNodes }
  if (typeof recovery === 'function') onNodes.recovery = (detail) => rewordForNode(recovery(detail))
  return onNodes
}

/** A kind of problem that a guest can have many times. `plural` names its findings. */
export type Repeated = Pick<ProblemRule, 'seesPart'> & {
  kind: string
  parts: readonly [InsidePart, ...InsidePart[]]
  plural: string
  judge: Judge
}

/** An open incident keeps its place, or it would be reported as resolved. Then the worst come first. */
export const inOrder =
  ({ kind: inGuest, judge }: Repeated): Judge =>
  (inside, guest, scene) => {
    const failed = findFailed(inGuest)
    const kind = failed ? nameKind(failed, guest) : inGuest
    const rankOf = ({ detail = '', severity, mayRepair }: Assessment): number => {
      if (isOpen(scene, kind, machineKey(guest), detail)) return 0
      if (severity === 'crit') return 1
      return mayRepair === false ? 3 : 2
    }
    return judge(inside, guest, scene).sort((a, b) => rankOf(a) - rankOf(b))
  }

export const limitedRule = (repeated: Repeated): InsideRule =>
  insideRule(
    repeated.parts,
    (...look) => inOrder(repeated)(...look).slice(0, MAX_PER_GUEST),
    repeated,
  )

/** A command for a node needs no prefix. */
export const enter = ({ cli, vmid, problem }: ProblemTarget): string => {
  if (isKeyOf('node', problem.object)) return ''
  return cli === 'pct' ? sh`pct exec ${vmid} --` : sh`qm guest exec ${vmid} --`
}

/** A runbook of the owner may run unasked only where Jarvis would start the service itself. */
export const allowRepair = (outage: Outage, { now }: Scene): Finding['mayRepair'] =>
  isUnasked(decideStep('service', { now, outage })) ? undefined : false
