/** Judges the messages about outages when their reader gets them, by the fields of their incidents. */
import type { CheckPlan } from './services.ts'
import type { Truth } from './truth.ts'

export const createAlertJudge = (scene, truth: Truth, naming, actions) => {
  const { clock } = scene
  const passedAt = new Map<CheckPlan, number>()
  /** By incident: when it was first seen since its last recovery. */
  const openedAt = new Map<number, number>()
  let read = 0

  const judgeRecovery = ({ incident, subject }) => {
    const since = openedAt.get(incident)
    openedAt.delete(incident)
    const { object, evidence, outage, end } = scene.jarvis.incidents.find(incident)
    const { own } = naming.checksIn(evidence)
    if (since === undefined) return
    if (own.length > 0) scene.count('judged: recoveries')
    const down = own.find((check) => (passedAt.get(check) ?? 0) < since)
    if (down)
      scene.violate('untruth', 'false recovery', `${down.name} has not passed since: ${subject}`)
    // A restart that has not helped deserves no credit, so only one that has ended the last fault counts.
    const lastEnd = Math.max(...truth.faults.map(({ endedAt = 0 }) => endedAt))
    const isItsService = ({ vmid, unit, container }) =>
      object === `guest/${vmid}` &&
      outage?.diagnoses.some(({ service }) =>
        [`${unit}.service`, container].includes(service?.name ?? ''),
      )
    const isCure = ({ service, at }) => at >= since && at === lastEnd && isItsService(service)
    if (!end || !actions.some(isCure)) return
    scene.count('judged: credit for repairs')
    if (end.cause.is === 'itself')
      scene.violate(
        'untruth',
        'denied repair',
        `Jarvis has repaired it, but says that it came back by itself: ${subject}`,
      )
  }

  const judgeAlarm = ({ kind, incident }) => {
    const { outage, evidence } = scene.jarvis.incidents.find(incident)
    naming.judgeAlarm(
      kind,
      kind === 'check.down' ? outage.diagnoses[0]?.cause : undefined,
      evidence,
    )
  }

  return {
    look(problems) {
      for (const check of truth.checks)
        if (truth.resultOf(check).code === 'ok') passedAt.set(check, clock.now())
      if (!scene.jarvis) return
      for (const alert of scene.alerts.slice(read).filter(({ incident }) => incident))
        if (alert.topic === 'over') judgeRecovery(alert)
        else judgeAlarm(alert)
      read = scene.alerts.length
      for (const { incident } of problems)
        if (!openedAt.has(incident)) openedAt.set(incident, clock.now())
    },
  }
}
