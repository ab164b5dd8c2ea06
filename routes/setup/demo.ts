/** `/setup/demo`: switches between the set-up and the demo. */
import * as z from 'zod'
import { isBlank } from '../../lib/base/config/locate.ts'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import { isChosenDemo } from '../../lib/startup/setup/demo.ts'
import type { AppContext } from '../context.ts'
import { record } from '../http/audit-log.ts'
import { personIn } from '../http/request.ts'
import { route } from '../http/route.ts'
import { sendRestarting } from './restarting.ts'

export const canEnterDemo = ({ restart, config }: AppContext): boolean =>
  restart !== undefined && config.mode === 'setup' && isBlank(config.file!)

export const canLeaveDemo = ({ restart, config }: AppContext): boolean =>
  restart !== undefined && isChosenDemo(config)

export const switchDemo = route(
  {
    method: 'post',
    path: paths.setup('demo'),
    scope: 'admin',
    duringSetup: true,
    person: 'Only a person switches between the set-up and the demo.',
    summary: 'Restarts from the set-up into the demo, or from that demo into the set-up.',
    body: () => z.strictObject({ demo: z.enum(['enter', 'leave']) }),
    types: ['text/html'],
    outcomes: { 409: 'A configuration exists, or the demo was not chosen in the set-up.' },
  },
  async ({ c, body }, app) => {
    const isEntering = body.demo === 'enter'
    if (isEntering && !canEnterDemo(app))
      throw new AppError('conflict', 'Only the set-up of a new installation starts the demo.')
    if (!isEntering && !canLeaveDemo(app))
      throw new AppError('conflict', 'Jarvis is not in a demo that was started from the set-up.')
    await app.setup.switchDemo(app.config, personIn(c).name)
    record(c, app, 'setup.demo', 'done', body)
    app.restart?.()
    return sendRestarting(c, app, isEntering ? 'The demo is starting.' : 'The set-up is starting.')
  },
)
