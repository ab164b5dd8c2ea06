/** Remembers what a person has answered, because Jarvis never reverts such a change unasked. */

import { type Clock, days } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { unlessFull } from '../../base/db/disk-full.ts'
import type { ToolStep } from '../../incidents/repairs/plan.ts'
import type { Incident } from '../../incidents/store.ts'

type Answered = Pick<Incident, 'id' | 'object'>

export type IncidentAnswers = {
  /** The answer counts for these steps, and for all that the incident comes to offer. */
  add(incident: Answered, steps?: readonly ToolStep[]): void
  /** True if the incident has had an answer, or one of these changes has had one in an earlier incident. */
  cover(incident: Answered, steps: readonly ToolStep[]): boolean
}

/** Jarvis remembers a revert for the same time. */
const KEPT_MS = days(90)

const listSubjects = ({ id, object }: Answered, steps: readonly ToolStep[]): string[] => [
  `incident ${id}`,
  ...steps
    .flatMap(({ args }) => [args.changes ?? []].flat())
    .map((change) => `change ${change} of ${object}`),
]

export const createAnswers = ({
  db,
  clock,
}: {
  db: Db
  clock: Pick<Clock, 'now'>
}): IncidentAnswers => {
  const rows = db.all<{ subject: string }>('select subject from answered_repairs where at > ?', [
    clock.now() - KEPT_MS,
  ])
  const subjects = new Set(rows.map(({ subject }) => subject))
  const add: IncidentAnswers['add'] = (incident, steps = []) => {
    for (const subject of listSubjects(incident, steps).filter((one) => !subjects.has(one))) {
      subjects.add(subject)
      unlessFull(
        () =>
          void db.run('insert or replace into answered_repairs values (?, ?)', [
            subject,
            clock.now(),
          ]),
        () => undefined,
      )
    }
  }
  return {
    add,
    cover(incident, steps) {
      const isAnswered = listSubjects(incident, steps).some((one) => subjects.has(one))
      if (isAnswered) add(incident, steps)
      return isAnswered
    },
  }
}
