import { inTense } from '../action-names.ts'
import type { Progress } from './facts.ts'

/** `alice started 303 web.` for the name `Start 303 web`. */
export const actionSentence = (who: string, name: string, outcome: Progress): string => {
  const action = inTense(name, 'plain') ? name : `Run "${name}"`
  const [plain, past] = [inTense(action, 'plain'), inTense(action, 'past')]
  return {
    running: `${who} is ${inTense(action, 'progressive')}.`,
    begun: `${who} began to ${plain}.`,
    done: `${who} ${past}.`,
    warnings: `${who} ${past}, with warnings.`,
    failed: `${who} could not ${plain}.`,
    stopped: `${who} began to ${plain}, but that was stopped.`,
    unknown: `${who} tried to ${plain}. The outcome is unknown.`,
  }[outcome]
}

/** An error of Proxmox names its request, which helps in a log and not in a sentence. */
export const withoutRequests = (text: string): string =>
  text.replace(/\b(?:GET|POST|PUT|DELETE) \/\S* on \S+(?: \(\S+\))?: (?:\d{3} )?/g, '')
