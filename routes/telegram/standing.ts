/** Reads how the subject of a message stands now: its sentence, and the buttons that fit. */

import { visibleTo } from '../../lib/base/hidden-commands.ts'
import type { Job } from '../../lib/base/job.ts'
import { withoutPaths } from '../../lib/base/sentences/actions.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Card, CardButton } from '../../lib/incidents/alerts/pairings.ts'
import { DO_IT_NOW, LEAVE_IT_ALONE } from '../../lib/incidents/alerts/types.ts'
import type { PresentProblem } from '../../lib/incidents/incidents.ts'
import type { Approval } from '../../lib/safety/approvals.ts'
import { actionWords } from '../../views/components/action-labels.ts'
import type { AppContext } from '../context.ts'
import { readLeaveAlone } from '../incidents/left-alone.ts'
import { readCourse, readStanding } from '../jobs/repair-of.ts'
import { judgeJob } from '../jobs/verdict.ts'
import {
  type ButtonOffer,
  canUndo,
  findOwnMute,
  findProblem,
  offerApproval,
  offerStep,
  offerUndo,
  READER,
} from './effects.ts'

export type ButtonChoices = { lines: string[]; buttons: Omit<CardButton, 'handle'>[] }

export type CardStanding = {
  status: string | undefined
  isWorking: boolean
  isOver: boolean
  /** The choices are made anew only when this changes, so that a button keeps its plan. */
  phase: string
  /** It may take seconds, because it plans each step. */
  listChoices(): Promise<ButtonChoices>
}

/** Telegram refuses a button that links to a name of the home network, so links stand in the text. */
const choose = (
  app: AppContext,
  text: string,
  offer: ButtonOffer | undefined,
  path: string,
): ButtonChoices => {
  if (!offer)
    return { lines: [`"${text}" needs your login: ${app.alerts.link(path) ?? path}`], buttons: [] }
  const { effect, warnings } = offer
  const lines = warnings.length > 0 ? [`Before you press "${text}": ${warnings.join(' ')}`] : []
  return { lines, buttons: [{ text, effect }] }
}

const chooseApproval = (app: AppContext, approval: Approval): ButtonChoices => {
  // A viewer sees no command, which could hold a secret.
  const words = actionWords(visibleTo({ ...READER, scope: 'view' }, approval))
  return choose(app, words, offerApproval(approval), paths.approval(approval.id))
}

const chooseStep = async (app: AppContext, problem: PresentProblem): Promise<ButtonChoices> => {
  const { incident, step } = problem
  if (!step?.button) return { lines: [], buttons: [] }
  const offer = await offerStep(app, incident)
  const isAnnounced = step.fixesAt !== undefined
  const text = isAnnounced && offer ? DO_IT_NOW : step.button.text
  const choices = choose(app, text, offer, `${paths.incident(incident)}/next`)
  if (isAnnounced) choices.buttons.push({ text: LEAVE_IT_ALONE, effect: { is: 'mute', incident } })
  return choices
}

const chooseUnmute = (incident: number, madeAt: number): ButtonChoices => ({
  lines: [],
  buttons: [{ text: 'Stop leaving it alone', effect: { is: 'unmute', incident, madeAt } }],
})

/** A repair counts no matter who has started it, unless it was over before the message. */
const findJob = (app: AppContext, card: Card, actionJob: number | undefined): Job | undefined => {
  if (card.action ?? card.approval) return app.jobs.find(actionJob ?? 0)
  const newest = card.incident === undefined ? undefined : app.runbooks.jobOf(card.incident)
  const isNews = newest && (newest.endedAt ?? Number.POSITIVE_INFINITY) > card.madeAt
  return isNews ? newest : app.jobs.find(card.job ?? 0)
}

export const readCardStanding = (app: AppContext, card: Card): CardStanding => {
  const own = app.safety.approvals.current(card.approval ?? 0)
  const action = app.tools.action(card.action ?? own?.action ?? 0)
  const job = findJob(app, card, action?.job)
  const course = job && readCourse(app, job, READER)
  const awaited = [own, ...(course?.approvals ?? [])].find((one) => one?.state === 'open')
  const incident = app.incidents.find(card.incident ?? 0)
  const isPresent = app.incidents.active().some(({ id }) => id === incident?.id)
  const isHeld = incident && app.incidents.isOnHold({ ...incident, id: incident.problem })
  const isWorking = (job ?? action)?.state === 'running' || own?.state === 'approved'
  const problem = incident && !isWorking && !isHeld ? findProblem(app, incident.id) : undefined
  const undoable = job && !isWorking && canUndo(app, job.id) ? job.id : undefined

  const tell = (): string | undefined => {
    if (awaited) return undefined
    if (isHeld && !isWorking)
      return readLeaveAlone(app, READER, { incident })
        .inForce.map(({ text }) => text)
        .join(' ')
    if (job) return judgeJob(job, readStanding(app, job.target, job)).text
    if (isWorking) return 'Jarvis is working on it.'
    if (action) return (action.state === 'done' && action.seen) || action.text
    if (own) return 'This request has ended, and nothing was done.'
    return isPresent ? undefined : 'This incident is no longer open.'
  }
  const { button, fixesAt, besideButton } = problem?.step ?? {}
  const mute = isPresent && incident ? findOwnMute(app, incident.id) : undefined
  const isStopped = app.stop.state().pressed
  return {
    status: withoutPaths(tell() ?? '') || undefined,
    isWorking: isWorking && !awaited,
    isOver: !isWorking && !awaited && !isPresent,
    phase: JSON.stringify([
      awaited?.id,
      undoable,
      button?.path,
      fixesAt !== undefined,
      isStopped,
      mute?.madeAt,
    ]),
    async listChoices() {
      if (awaited) return chooseApproval(app, awaited)
      if (isStopped) return { lines: ['STOP is pressed, so Jarvis changes nothing.'], buttons: [] }
      const all: ButtonChoices[] = []
      // The text of the alert has described only the first step.
      if (card.phase !== undefined && button && besideButton)
        all.push({ lines: [withoutPaths(besideButton)], buttons: [] })
      if (incident && mute) all.push(chooseUnmute(incident.id, mute.madeAt))
      if (problem) all.push(await chooseStep(app, problem))
      if (undoable)
        all.push(choose(app, 'Undo', await offerUndo(app, undoable), paths.job(undoable)))
      return { lines: all.flatMap((one) => one.lines), buttons: all.flatMap((one) => one.buttons) }
    },
  }
}
