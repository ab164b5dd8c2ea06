/** Reads the timeline of an incident, in which each action has its record. */

import { repeatsCommand } from '../../lib/base/hidden-commands.ts'
import { joinActions, type LoggedAction } from '../../lib/base/sentences/facts.ts'
import { recordOfAction, type WorkRecord } from '../../lib/base/sentences/record.ts'
import { publicName } from '../../lib/incidents/follow-actions.ts'
import type { Action } from '../../lib/tools/action-store.ts'
import type { TimelineEntry } from '../../views/incidents/story.ts'
import type { RouteServices } from '../context.ts'

export type TimelineSources = Pick<RouteServices, 'incidents' | 'jobs' | 'tools'>

const NOTED_WITHIN_MS = 5000

/** An incident is kept longer than its jobs, so its log has a copy of how they ended. */
const readRecord = (
  { jobs, tools }: TimelineSources,
  logged: LoggedAction,
  who = 'Somebody',
): WorkRecord => {
  const { id = 0, phrase, outcome, result } = logged
  const action = tools.action(id)
  const kept = { askedBy: who, phrase, outcome, result, job: logged.job }
  if (!action) return kept
  const job = jobs.find(action.job ?? 0)
  const record = recordOfAction(action, job)
  if (action.job && !job) return { ...record, outcome, result, job: action.job }
  // Every role reads incidents, and the label of a command is its line.
  return repeatsCommand(action.tool) ? { ...record, phrase, reason: undefined } : record
}

const toEntry = ({ jobs }: TimelineSources, action: Action): TimelineEntry => {
  const { id, tool, label, who, job, state, startedAt: at } = action
  const record = recordOfAction(action, jobs.find(job ?? 0))
  const name = publicName(tool, label)
  const logged = { id, tool, job, name, phrase: record.phrase ?? [], outcome: state }
  return { id: 0, at, what: 'action', text: name, who, action: logged, record }
}

/** An Undo belongs to the incident of its change, which has usually ended by then. */
const listUndos = (app: TimelineSources, entries: readonly TimelineEntry[]): TimelineEntry[] => {
  const changes = entries.filter(({ record }) => record?.job)
  if (changes.length === 0) return []
  return app.tools
    .since(changes[0]!.at)
    .filter(({ args }) => changes.some(({ record }) => record!.job === args.undo))
    .filter(({ id }) => !entries.some(({ action }) => action?.id === id))
    .map((action) => toEntry(app, action))
}

export const readTimeline = (app: TimelineSources, incident: number): TimelineEntry[] => {
  const log = app.incidents.entries(incident)
  // A repair notes the error of its action right after that action has failed.
  const errors = log.filter(({ what, who, at }, index) => {
    const last = log[index - 1]
    const isNoted = what === 'note' && who === 'Jarvis' && last?.action?.outcome === 'failed'
    return isNoted && at - last.at < NOTED_WITHIN_MS
  })
  const entries = joinActions(log.filter((one) => !errors.includes(one))).map(
    (entry): TimelineEntry => {
      const { action, who } = entry
      if (!action) return entry
      const error = errors.find((one) => log[log.indexOf(one) - 1]?.action === action)?.text
      return { ...entry, record: readRecord(app, action, who), error }
    },
  )
  for (const undo of listUndos(app, entries))
    entries.splice(entries.findLastIndex(({ at }) => at <= undo.at) + 1, 0, undo)
  return entries
}
