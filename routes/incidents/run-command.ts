/** The button of a command that an incident prints. */

import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ExecutorResult } from '../../lib/tools/types.ts'
import { type CommandOutput, outputPage } from '../../views/incidents/manual-fix.ts'
import { actionOutcomes, answerAction, patienceFor } from '../cluster/actions.ts'
import { actionDone } from '../cluster/schemas.ts'
import { text } from '../http/fields.ts'
import { formOf, sendPage } from '../http/respond.ts'
import { route } from '../http/route.ts'
import { isInPlace } from '../jobs/progress.ts'
import { manualFix } from './fixes.ts'
import { find } from './incidents.ts'

/** The first line of a shell tool's text says how the command ended; the rest is worded for models. */
const outputOf = ({ text, data = {} }: ExecutorResult): CommandOutput => {
  if (Array.isArray(data.lines)) return { text: data.lines.join('\n') }
  if (typeof data.stdout !== 'string') return { text }
  return { text: `${data.stdout}${data.stderr}`, end: text.split('\n')[0] }
}

export const runCommand = route(
  {
    method: 'post',
    path: paths.incidentCommand(':id'),
    scope: 'operate',
    person: 'Only a person presses the buttons of an incident.',
    summary: 'Runs a command of the manual fix through its tool, while the incident offers it.',
    params: { id: 'The number of the incident.' },
    body: () => z.strictObject({ key: text(64).meta({ description: 'The value of its button' }) }),
    response: actionDone,
    outcomes: actionOutcomes,
  },
  async ({ c, caller, params, body }, app) => {
    const incident = find(app, params.id)
    const back = paths.incident(incident.id)
    const command = manualFix(app, incident, true)?.commands.find(
      ({ call }) => call?.key === body.key,
    )
    if (!command?.call)
      throw new AppError('conflict', 'The incident no longer offers this command.', {
        next: `Open the incident again: ${back}`,
      })
    const { tool, args } = command.call
    const result = await app.tools.call({ tool, args, caller, waitMs: patienceFor(c) })
    if (
      formOf(c) !== 'html' ||
      isInPlace(c) ||
      result.error ||
      result.approval ||
      result.state === 'running'
    )
      return answerAction(c, result, () => '', back)
    return sendPage(c, app, outputPage(incident, command, outputOf(result), app.clock.now()))
  },
)
