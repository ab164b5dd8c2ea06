/** An admin decides whether the paid model gets the logs and files of services unasked. */
import * as z from 'zod'
import { readFileConsent } from '../../lib/assistant/llm/file-consent.ts'
import type { ModelProviderName } from '../../lib/assistant/llm/types.ts'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import type { AppContext } from '../context.ts'
import { whole } from '../http/fields.ts'
import { route } from '../http/route.ts'
import { changed } from './record-change.ts'

/** The consent to files includes that to logs. */
export const saveFileConsent = (
  c: Parameters<typeof changed>[0],
  app: AppContext,
  provider: ModelProviderName | undefined,
  allowed: { logs: boolean; files: boolean },
): void => {
  const { settings } = app.safety
  const before = settings.get()
  const filesGoTo = allowed.files ? provider : undefined
  const logsGoTo = filesGoTo ?? (allowed.logs ? provider : undefined) ?? 'none'
  settings.set({ filesGoTo, logsGoTo }, c.get('caller')!.name)
  for (const [what, was, after] of [
    ['logs', before.logsGoTo ?? 'none', logsGoTo],
    ['files', before.filesGoTo ?? 'none', filesGoTo ?? 'none'],
  ] as const)
    if (was !== after) changed(c, app, { key: `paid model that reads ${what}`, before: was, after })
}

export const setFileConsent = route(
  {
    method: 'post',
    path: paths.fileConsent(),
    scope: 'admin',
    person: 'Only a person decides what a paid model may read.',
    summary: 'Lets the paid model read the logs or files of services unasked, or withdraws that.',
    body: () =>
      z.strictObject({
        files: z.enum(['allow', 'ask']),
        logs: z.enum(['allow', 'ask']).optional().meta({
          description: 'Without it, the consent to logs stays. `files: allow` includes logs.',
        }),
        incident: whole(1, Number.MAX_SAFE_INTEGER)
          .optional()
          .meta({ description: 'An incident to investigate again.' }),
      }),
    response: () => z.strictObject({ url: z.string() }),
    outcomes: { 409: 'No paid model may get private text.' },
  },
  ({ c, caller, body: { files, logs, incident }, done }, app) => {
    const { investigations } = app
    const consent = readFileConsent(app)
    if ((files === 'allow' || logs === 'allow') && !consent)
      throw new AppError(
        'conflict',
        'No paid model is connected, or llm.private keeps logs and files from it.',
      )
    saveFileConsent(c, app, consent?.provider, {
      logs: logs ? logs === 'allow' : consent?.coversLogs === true,
      files: files === 'allow',
    })
    if (incident && investigations.of(incident)?.job.state !== 'running')
      investigations.start(incident, caller)
    const url = incident ? paths.incident(incident) : paths.modelSettings()
    return done(url, { json: () => ({ url }) })
  },
)
