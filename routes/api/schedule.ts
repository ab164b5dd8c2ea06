/** `/settings/schedule`: the periodic work of Jarvis. */
import * as z from 'zod'
import { moment } from '../../lib/base/output/encode.ts'
import { paths } from '../../lib/base/urls.ts'
import { type SchedulePage, scheduleJson, scheduleText } from '../../views/account/schedule.ts'
import type { AppContext } from '../context.ts'
import { pageTypes, route } from '../http/route.ts'

const shape = () =>
  z.strictObject({
    tasks: z.array(
      z.strictObject({
        name: z.string(),
        when: z.string(),
        running: z.boolean(),
        lastRun: moment().nullable(),
        lastResult: z.string().nullable().meta({ description: 'ok, or the error' }),
        tookMs: z.number().nullable(),
        nextRun: moment().nullable(),
      }),
    ),
  })

export const readSchedule = ({
  schedule,
  cluster,
  config,
}: Pick<AppContext, 'schedule' | 'cluster' | 'config'>): SchedulePage => ({
  timeZone: config.timeZone,
  tasks: [...schedule.list(), ...cluster.probeRuns()],
})

export const showSchedule = route(
  {
    method: 'get',
    path: paths.schedule(),
    scope: 'admin',
    summary: 'Periodic work: last run, result and next run.',
    response: shape,
    types: pageTypes,
    movedTo: () => paths.manual('reference-commands'),
  },
  ({ send }, app) => {
    const page = readSchedule(app)
    return send({
      text: () => scheduleText(page),
      json: () => scheduleJson(page),
    })
  },
)
