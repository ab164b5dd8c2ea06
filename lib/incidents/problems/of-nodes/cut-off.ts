/** Keeps the incident of a node that has cut its guests off open until their checks get an answer again. Pure. */
import { keyOf, parseKey } from '../../../base/keys.ts'
import { machineOf } from '../../../cluster/checks/define.ts'
import type { CheckState } from '../../../cluster/checks/types.ts'
import type { OwnProbe } from '../../../cluster/probes/command.ts'
import { guestOf } from '../../diagnosis/evidence/failing-checks.ts'
import { factOn, nodeFactRule } from '../fact-rules.ts'
import type { Assessment, ProblemRule, Scene } from '../types.ts'

export const cutOffRule = <Value>(
  kind: string,
  probe: OwnProbe<Value>,
  judge: (value: Value, node: string, scene: Scene) => Assessment | undefined,
): ProblemRule => {
  /** Returns the checks of its guests that fell silent with the open incident, and still are. */
  const listCutOff = (node: string, scene: Scene): CheckState[] => {
    const openSince = scene.sinceOf?.(`${kind} ${keyOf('node', node)}`)
    if (openSince === undefined) return []
    return (scene.checks ?? []).filter((state) => {
      const { status, last, since, isPaused } = state
      const guest = guestOf(state, scene)
      if (!guest?.vmid || guest.node !== node || guest.condition !== 'running') return false
      const isSilent =
        status === 'down' && (last?.code === 'timeout' || last?.code === 'unreachable')
      return isSilent && !isPaused && since > openSince - probe.every
    })
  }
  const rule = nodeFactRule(probe, (value, { name }, scene) => {
    const found = judge(value, name, scene)
    if (found) return [found]
    // The state of the node does not prove that a guest gets through, but its check does.
    const { at = 0 } = factOn(scene.probes, probe, name)
    const awaitsCheck = listCutOff(name, scene).some(
      (state) =>
        state.last!.at <= at && !scene.openOn?.('check.down', machineOf(state.check) ?? '').length,
    )
    if (!awaitsCheck) return []
    const last = scene.listKnown?.().find(({ id }) => id === `${kind} ${keyOf('node', name)}`)
    if (!last) return []
    const { says, severity, words, nextStep, guests } = last
    return [
      { says, severity, words, nextStep, guests, evidence: [], mayRepair: false, keepsWords: true },
    ]
  })
  return {
    ...rule,
    sees: (scene, object) =>
      rule.sees(scene, object) && listCutOff(parseKey(object).ref, scene).length === 0,
  }
}
