/**
 * The graph of causes: one cause, one incident. The files beside this one only say which problem explains which,
 * for example that a missing mount explains the guests on it. Here is what follows from any such link. Pure.
 */

import type { Problem } from '../problems.ts'
import type { Scene } from '../types.ts'
import { byUrgency } from '../urgency.ts'

/** A cause may be an incident that still clears, and so is among the problems no more. */
export type CauseRef = Pick<Problem, 'id' | 'kind' | 'object'>

export type CauseLink = {
  /** Problems that show the same fault. The first with an incident leads, or else the first. */
  causes: readonly (Problem | CauseRef)[]
  effects: readonly Problem[]
  /** The effects are only symptoms, such as failed checks, so they share the mute and the severity of their cause. */
  areSymptoms?: true
  /** Words the problem at the root, and gets the effects that it has taken over. */
  tell?(root: Problem, effects: readonly Problem[]): Problem
}

export type FindLinks = (problems: readonly Problem[], scene: Scene) => CauseLink[]

export type CauseGraph = {
  /** The problems that nothing explains, and those with an incident that is yet to be merged, which have `partOf`. */
  problems: Problem[]
  /** Takes the id of a problem, and returns that of its deepest cause, or its own. */
  rootOf(id: string): string
}

const isProblem = (cause: Problem | CauseRef): cause is Problem => 'says' in cause

/** A problem has one cause: that of the first link which claims it. */
export const buildCauseGraph = (
  problems: readonly Problem[],
  links: readonly CauseLink[],
  scene: Scene,
): CauseGraph => {
  const byId = new Map(problems.map((problem) => [problem.id, problem]))
  const causeOf = new Map<string, string>()
  const rootOf = (id: string): string => (causeOf.has(id) ? rootOf(causeOf.get(id)!) : id)
  const hasIncident = ({ id }: CauseRef): boolean => scene.sinceOf?.(id) !== undefined

  const taken = links.flatMap((link) => {
    // What is muted must not hide other problems.
    const heard = link.causes.filter((one) => link.areSymptoms || !scene.isMuted?.(one))
    const free = heard.filter(({ id }) => !causeOf.has(id))
    const cause = free.find(hasIncident) ?? free[0] ?? heard[0]
    // An incident whose problem is not found cannot name what is down, so it hides only single readings.
    const isAbsent = !cause || !byId.has(rootOf(cause.id))
    if (!cause || (isAbsent && isProblem(cause))) return []
    const effects = [...heard.filter(isProblem), ...link.effects].filter((effect) => {
      // Problems that would explain each other keep the link that came first.
      if (causeOf.has(effect.id) || effect.id === rootOf(cause.id)) return false
      if (isAbsent && [...causeOf.values()].includes(effect.id)) return false
      // What is muted must not alarm through its cause, and a runbook of the owner needs an incident to run for.
      if (!link.areSymptoms && (scene.isMuted?.(effect) || scene.hasOwnRunbook?.(effect)))
        return false
      causeOf.set(effect.id, cause.id)
      return true
    })
    return { link, cause, effects }
  })

  for (const { link, cause, effects } of taken) {
    const root = byId.get(rootOf(cause.id))
    if (root && (effects.length > 0 || root.id === cause.id)) {
      const told = link.tell?.(root, effects) ?? root
      const [{ severity } = told] = link.areSymptoms ? [] : [told, ...effects].sort(byUrgency)
      byId.set(root.id, { ...told, severity })
    }
    for (const effect of effects)
      if (hasIncident(effect))
        byId.set(effect.id, { ...effect, mayRepair: false, partOf: rootOf(effect.id) })
      else byId.delete(effect.id)
  }
  return { problems: [...byId.values()], rootOf }
}
