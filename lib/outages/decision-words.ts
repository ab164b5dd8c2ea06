/** Says why a step waits. A code without a sentence needs none beside the advice of its reason. Pure. */

import { timeOfDay } from '../base/format.ts'
import { list } from '../problems/fact-rules.ts'
import type { Decision, WhyClick } from './decide.ts'
import { explainWork } from './presence/words.ts'
import { listDiagnoses, type WithOutage } from './record.ts'

export type Setting = { problem: WithOutage; timeZone: string; whyProtected(): string | undefined }

const NO_RESTART = 'Jarvis does not restart it by itself.'

const WHY_CLICK: Partial<Record<WhyClick, string>> = {
  stopped: 'Jarvis does not undo a stop by itself.',
  'may-be-stopped': 'Somebody may have stopped it, so Jarvis waits for you.',
  'restart-off': NO_RESTART,
  'serves-others': NO_RESTART,
  'not-proved': NO_RESTART,
  unseen: 'Jarvis cannot tell whether the service is at fault.',
  'reboot-not-allowed': 'Jarvis does not reboot a guest by itself.',
  'loses-unsaved': 'That loses what it has not saved, so Jarvis waits for you.',
  installing: 'A package manager is still running in the guest, so Jarvis waits for you.',
  'may-leak': 'A leak would fill that memory too.',
  'read-log-first':
    'Read the log of the container first: a backup helps only if its data is damaged.',
  'failed-today':
    'This did not help the last time, so Jarvis does not repeat it by itself within a day.',
}

export const explainClick = (
  decision: Decision,
  { problem, whyProtected }: Setting,
): string | undefined => {
  if (decision.when !== 'click') return undefined
  if (decision.code === 'protected') return `The guest is protected: ${whyProtected()}.`
  if (decision.code === 'others-work')
    return `A reboot would interrupt ${list(problem.outage?.stillWorking ?? [])}.`
  return WHY_CLICK[decision.code]
}

/** The sentence takes the place of the usual one, which only names the time. */
export const explainWait = (
  decision: Decision,
  { problem, timeZone }: Setting,
): string | undefined => {
  if (decision.when !== 'at') return undefined
  if (decision.code === 'somebody-at-work')
    return explainWork(decision.sign, timeOfDay(decision.at, timeZone))
  if (decision.code === 'makes-progress')
    return 'Jarvis leaves it alone as long as it makes progress.'
  if (decision.code !== 'need-is-down') return undefined
  const need = listDiagnoses(problem).find(({ suspectedNeed }) => suspectedNeed)?.suspectedNeed
  return `It may need ${need}, which is down too, so Jarvis waits until ${timeOfDay(decision.at, timeZone)} before it restarts it.`
}
