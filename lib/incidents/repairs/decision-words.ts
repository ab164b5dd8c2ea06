/** Says why a step waits. A code without a sentence needs none beside the advice of its reason. Pure. */

import { list, timeOfDay } from '../../base/format.ts'
import type { WorkSign } from '../diagnosis/presence/signs.ts'
import { listDiagnoses, type Restraint, type WithOutage } from '../diagnosis/record.ts'
import type { OutageDecision, WhyClick } from './decide.ts'

export type DecisionContext = {
  problem: WithOutage
  timeZone: string
  whyProtected(): string | undefined
}

const NO_RESTART = 'Jarvis does not restart it by itself.'

const RESTRAINTS: Record<Restraint, string> = {
  'policy-no': 'The restart policy of its guest leaves every repair to you.',
  'never-passed': 'The check may have a wrong address, so Jarvis repairs nothing by itself.',
  environment: 'Jarvis does not repair an environment by itself.',
  'guest-busy': 'Jarvis leaves the guest alone while it is off, boots or has a running task.',
  flapping: 'Jarvis does not restart a service that keeps coming back by itself.',
  answers: 'The service does answer, so the check may expect the wrong thing.',
  'may-be-waiting': 'It may only be waiting for another service that is still busy.',
  shared: 'A restart would interrupt other applications that use it and still work.',
  'restart-off': NO_RESTART,
  'may-be-job': 'It may be a job that must not run twice.',
  'may-be-meant': 'You may have meant its last change, so Jarvis waits for you.',
  disabled: 'Its restart policy has been removed, so Jarvis leaves it off.',
  'lacks-mount': 'A mount of its guest is missing, so a start could write to the wrong disk.',
  'lacks-nesting': 'A start would fail again without nesting.',
}

const WHY_CLICK: Partial<Record<WhyClick, string>> = {
  ...RESTRAINTS,
  stopped: 'Jarvis does not undo a stop by itself.',
  undone: 'The Undo has started it already, so Jarvis waits for you.',
  'may-be-stopped': 'Somebody may have stopped it, so Jarvis waits for you.',
  'serves-others': NO_RESTART,
  'not-proved': NO_RESTART,
  unseen: 'Jarvis cannot tell whether the service is at fault.',
  'slow-look': 'The guest answers slowly, and Jarvis is still trying to examine the container.',
  'loops-again': 'The container would probably go on crashing after a reboot.',
  'moves-data': 'The service is reading or writing data, which a reboot would interrupt.',
  'reboot-not-allowed': 'Jarvis does not reboot a guest by itself.',
  installing: 'A package manager is still running in the guest, so Jarvis waits for you.',
  'loses-unsaved': 'A forced stop loses what the guest has not saved.',
  starved: 'This is unlikely to help while its node is overloaded.',
  'may-leak': 'A leak would fill that memory too.',
  'read-log-first':
    'Read the log of the container first: a backup helps only if its data is damaged.',
  'failed-today':
    'This repair did not help the last time, so Jarvis does not repeat it by itself within a day.',
}

/** An alert says itself that Jarvis waits, and these codes tell no more than that. */
const ONLY_ON_PAGE: readonly OutageDecision['code'][] = [
  'stopped',
  'may-be-stopped',
  'restart-off',
  'serves-others',
  'not-proved',
  'reboot-not-allowed',
  'protected',
  'may-leak',
]

export const isWorthAnAlert = ({ code }: OutageDecision): boolean => !ONLY_ON_PAGE.includes(code)

/** With these codes, more evidence or time may still let Jarvis act by itself. */
const PASSING: readonly OutageDecision['code'][] = [
  'guest-busy',
  'installing',
  'flapping',
  'may-be-waiting',
  'lacks-mount',
  'starved',
  'not-proved',
  'serves-others',
  'unseen',
  'slow-look',
  'moves-data',
]

export const mayPass = ({ code }: OutageDecision): boolean => PASSING.includes(code)

export const explainClick = (
  decision: OutageDecision,
  { problem, whyProtected }: DecisionContext,
): string | undefined => {
  if (decision.when !== 'click') return undefined
  if (decision.code === 'protected') return `The guest is protected: ${whyProtected()}.`
  if (decision.code === 'others-work')
    return `A reboot would interrupt ${list(problem.outage?.stillWorking ?? [])}.`
  return WHY_CLICK[decision.code]
}

/** Says who is at work in a guest, and until when Jarvis waits. */
const explainWork = (sign: WorkSign, until: string): string => {
  switch (sign) {
    case 'announced':
      return `Somebody has announced work on the guest, so Jarvis leaves it alone until ${until}.`
    case 'packages':
      return `A package manager is running in the guest, so Jarvis waits for it to finish. If it hangs, the wait ends at ${until}.`
    case 'shell':
      return `Somebody is using a shell in the guest, so Jarvis waits until ${until}, or longer if that work goes on.`
    case 'command':
      return `A command has been running in a shell of the guest, so Jarvis waits until ${until}, or longer if that work goes on.`
  }
}

/** The sentence takes the place of the usual one, which only names the time. */
export const explainWait = (
  decision: OutageDecision,
  { problem, timeZone }: DecisionContext,
): string | undefined => {
  if (decision.when !== 'at') return undefined
  if (decision.code === 'somebody-at-work')
    return explainWork(decision.sign, timeOfDay(decision.at, timeZone))
  if (decision.code === 'makes-progress')
    return 'Jarvis leaves it alone as long as it makes progress.'
  if (decision.code !== 'need-is-down') return undefined
  const need = listDiagnoses(problem).find(({ suspectedNeed }) => suspectedNeed)?.suspectedNeed
  return `It may need ${need}, which is down too. Jarvis waits for ${need} until ${timeOfDay(decision.at, timeZone)} before it tries a restart.`
}
