/** "Check again": repeats the reading behind an incident now, however seldom it is due. */
import { seconds, sleep } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { isReported } from '../../lib/incidents/diagnosis/record.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { readAgain } from '../../lib/startup/wiring/read-again.ts'
import { route } from '../http/route.ts'
import { change, changed, find, nameOf } from './incidents.ts'

/** A reading that takes longer arrives on the page by itself. */
const PATIENCE_MS = seconds(10)

const resultOf = (incident: Incident, isRead: boolean): string => {
  const { phase, endedAt } = incident
  if (endedAt !== undefined || phase === 'clearing') return 'the problem is gone'
  if (!isRead) return 'the answer has not arrived yet'
  if (isReported(incident)) return 'Jarvis still sees no failure'
  return phase === 'uncertain' ? 'there is no data' : 'the problem is still there'
}

export const checkAgain = route(
  { ...change('check'), summary: 'Repeats the reading behind the problem now.' },
  async ({ c, params, done }, app) => {
    const { incidents, runbooks, clock } = app
    const incident = find(app, params.id)
    if (incident.endedAt !== undefined)
      throw new AppError('conflict', 'This incident is already resolved.')
    runbooks.reconsider(incident.id)
    const waiting = new AbortController()
    const isRead = await Promise.race([
      readAgain(app, incident).then(() => true),
      sleep(clock, PATIENCE_MS, waiting.signal).then(() => false),
    ])
    waiting.abort()
    incidents.check()
    const result = resultOf(find(app, params.id), isRead)
    incidents.note(incident.id, `Checked again: ${result}.`, nameOf(c))
    return done(...changed(c, app, params.id))
  },
)
