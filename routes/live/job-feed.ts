/** Live updates of a job: its steps as a whole, its log as it grows. */

import { AppError } from '../../lib/base/errors.ts'
import type { Hub } from '../../lib/base/live/hub.ts'
import { liveBlock } from '../../lib/base/live/list.ts'
import { liveLog } from '../../lib/base/live/log.ts'
import { createTopics, type LiveTopic } from '../../lib/base/live/topics.ts'
import { LOG_HIDDEN, mayReadLogs } from '../../lib/base/mask/log-access.ts'
import type { Caller } from '../../lib/safety/accounts/auth.ts'
import { shownLines } from '../../views/components/safe-text.ts'
import { jobJson, jobText, logFrame } from '../../views/jobs/job.ts'
import { type JobView, jobSteps, stepsId } from '../../views/jobs/steps.ts'
import { idFrom } from '../http/request.ts'
import type { Ctx } from '../http/respond.ts'
import { viewOf } from '../jobs/jobs.ts'
import type { LiveContext } from './panel-feed.ts'

export type JobPanels = {
  /** The hub's name of `job-12` or `job-log-12`. Throws `forbidden` or `not-found`. */
  admit(name: string, caller: Caller | undefined): string
  /** The hub's name for the log of the job in the URL. Throws `not-found`. */
  admitLog(c: Ctx): string
  close(): void
}

export const isJob = (name: string) => /^job-(?:log-)?\d{1,15}$/.test(name)

const stepsOf = (id: number) => `job-${id}`
const logOf = (id: number) => `job-log-${id}`

export const createJobPanels = (app: LiveContext, hub: Hub): JobPanels => {
  const { clock, log, jobs } = app
  const topics = createTopics({ hub, clock, log, ended: 'end' })
  const stopListening = jobs.onChange((id) => {
    topics.touch(stepsOf(id))
    topics.touch(logOf(id))
  })
  const open = (name: string, id: number): string => {
    if (!jobs.find(id)) throw new AppError('not-found', 'There is no such job.')
    const make = name === logOf(id) ? logTopic : stepsTopic
    void topics.open(name, () => make(app, id))
    return name
  }

  return {
    admit(name, caller) {
      if (!caller || caller.kind === 'wall')
        throw new AppError('forbidden', 'Wall screens do not show jobs.')
      const id = Number(name.replace(/\D+/g, ''))
      if (name === logOf(id) && !mayReadLogs(caller)) throw new AppError('forbidden', LOG_HIDDEN)
      return open(name, id)
    },
    admitLog(c) {
      const id = idFrom(c.req.param('id'))
      return open(logOf(id), id)
    },
    close() {
      stopListening()
      topics.close()
    },
  }
}

/** The page stays open after the end, because a person may try a step again. */
const stepsTopic = (app: LiveContext, id: number): LiveTopic => {
  const block = liveBlock<JobView>({
    target: stepsId(id),
    shown: ({ job, canSkip, followUp }) => [job.state, job.steps, job.text, canSkip, followUp],
    html: (view) => String(jobSteps(view)),
    text: jobText,
    json: jobJson,
  })
  return {
    panel: block.panel,
    look() {
      const job = app.jobs.find(id)
      return job && block.show(viewOf(app, job))
    },
  }
}

const logTopic = (app: LiveContext, id: number): LiveTopic => {
  const log = liveLog({
    target: logOf(id),
    read: (from, to) => shownLines(app.jobs.log(id, from, to).text),
    html: logFrame.piece,
    frame: (inside) => logFrame.whole(id, inside),
  })
  let isOver = false
  return {
    panel: log.panel,
    look() {
      const job = app.jobs.find(id)
      isOver = job?.state !== 'running'
      return log.grow(job?.logSize ?? 0)
    },
    isOver: () => isOver,
  }
}
