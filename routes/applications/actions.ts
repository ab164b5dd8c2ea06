/** The buttons that restart and stop an application. */
import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { parseKey } from '../../lib/base/keys.ts'
import { refIn } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { JudgedApplication } from '../../lib/cluster/applications/types.ts'
import { actionOutcomes, answerAction, patienceFor } from '../cluster/actions.ts'
import { machineArgs } from '../cluster/machines.ts'
import { actionDone } from '../cluster/schemas.ts'
import { maybe, next } from '../http/fields.ts'
import { type Route, route } from '../http/route.ts'
import { APP_PARAMS, findApplication } from './find.ts'

type Verb = 'restart' | 'stop'
type Call = { tool: string; args: Record<string, unknown> }

const chooseCall = (
  { id, site, machine, parts }: JudgedApplication,
  verb: Verb,
  part: string | undefined,
): Call => {
  if (!machine) throw new AppError('conflict', 'This application runs outside the cluster.')
  const place = machineArgs(refIn(site, parseKey(machine).ref))
  if (!part) return { tool: `application_${verb}`, args: { ...place, application: id } }
  const { kind, name, state } = parts.find((one) => `${one.kind}:${one.name}` === part) ?? {}
  if (kind === 'unit') return { tool: 'guest_unit_restart', args: { ...place, unit: name } }
  if (kind !== 'container')
    throw new AppError('not-found', 'This application has no such unit or container.')
  return {
    tool: `guest_docker_${state === 'stopped' ? 'start' : verb}`,
    args: { ...place, container: name },
  }
}

const PART = 'Restarts only this part, such as unit:nginx.service or container:immich_redis'

const actOn = (verb: Verb, summary: string): Route =>
  route(
    {
      method: 'post',
      path: paths.appAction(':id', verb),
      scope: 'operate',
      summary,
      params: APP_PARAMS,
      body: (): z.ZodType<{ part?: string | undefined; next?: string | undefined }> =>
        verb === 'restart'
          ? z.strictObject({ part: maybe(300).meta({ description: PART }), next: next() })
          : z.strictObject({ next: next() }),
      response: actionDone,
      outcomes: actionOutcomes,
    },
    async ({ c, caller, params: { id }, body }, app) => {
      const call = chooseCall(findApplication(app, id), verb, body.part)
      const result = await app.tools.call({ ...call, caller, waitMs: patienceFor(c) })
      return answerAction(c, result, () => '', body.next ?? paths.app(id))
    },
  )

export const restartApp = actOn(
  'restart',
  'Restarts an application, or starts it, and checks that it works.',
)
export const stopApp = actOn(
  'stop',
  'Stops an application, and pauses its checks until it runs again.',
)
