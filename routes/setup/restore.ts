/** `/setup/restore`: takes a backup as an upload, and restarts with it. */

import { rmSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import * as z from 'zod'
import { minutes } from '../../lib/base/clock.ts'
import { diskFullError, isDiskFull } from '../../lib/base/db/disk-full.ts'
import { AppError, errorText } from '../../lib/base/errors.ts'
import { limits } from '../../lib/base/limits.ts'
import { harmless } from '../../lib/base/sanitize.ts'
import { paths } from '../../lib/base/urls.ts'
import { type PlannedRestore, planRestore } from '../../lib/startup/setup/restore.ts'
import { restoredPage, restorePage } from '../../views/setup/restore.ts'
import { demandPassword, ownPassword } from '../account/demand-password.ts'
import type { AppContext } from '../context.ts'
import { record } from '../http/audit-log.ts'
import { maybe } from '../http/fields.ts'
import { sendPage } from '../http/respond.ts'
import { route } from '../http/route.ts'

const shared = {
  path: paths.setup('restore'),
  scope: 'admin',
  duringSetup: true,
  types: ['text/html'],
} as const

export const showRestore = route(
  { ...shared, method: 'get', summary: 'The form that restores a backup of Jarvis.' },
  ({ c }, app) => {
    const fault = canRestore(app) ? undefined : errorText(cannotRestore())
    return sendPage(c, app, restorePage({ folder: app.config.backups.folder, fault }))
  },
)

const canRestore = ({ restart, config }: AppContext): boolean =>
  restart !== undefined && config.mode !== 'lab'

const cannotRestore = (): AppError =>
  new AppError('conflict', 'This server cannot restore a backup while it runs.', {
    next: 'Leave demo mode as /setup describes, and open this page again. Or stop Jarvis and run jarvis restore FILE.',
  })

/** Data folders with a restore under way; two would share their temporary files. */
const busy = new Set<string>()

export const restoreBackup = route(
  {
    ...shared,
    method: 'post',
    person: {
      message: 'Only a person who has logged in with a browser can restore a backup.',
      next: 'On the host there is jarvis restore FILE.',
    },
    limits: { body: limits.upload, ms: minutes(2) },
    summary: 'Replaces all data by an uploaded backup (multipart/form-data), and restarts.',
    body: () =>
      z.strictObject({
        backup: z.file({ error: 'expected a file' }),
        overwriteConfig: maybe(10),
        ...ownPassword(),
      }),
  },
  async ({ c, body }, app) => {
    await demandPassword(c, app, body.password)
    const { config, restart } = app
    if (!restart || !canRestore(app)) throw cannotRestore()
    if (busy.has(config.data)) throw new AppError('conflict', 'A backup is being restored already.')
    busy.add(config.data)
    let plan: PlannedRestore | undefined
    try {
      plan = await planUpload(app, body.backup, Boolean(body.overwriteConfig))
      const { apply, notes, warnings } = plan
      record(c, app, 'database.restore', 'done', { file: harmless(body.backup.name, 100) })
      restart(() => apply().finally(() => busy.delete(config.data)))
      return sendPage(c, app, restoredPage({ notes, warnings }))
    } catch (error) {
      plan?.discard()
      busy.delete(config.data)
      throw error
    }
  },
)

const planUpload = async (
  { config }: AppContext,
  upload: File,
  overwriteConfig: boolean,
): Promise<PlannedRestore> => {
  const { root, data } = config
  const file = join(data, 'jarvis.db.upload')
  try {
    await writeFile(file, Buffer.from(await upload.arrayBuffer()), { mode: 0o600 })
    return await planRestore({
      ...{ file, root, data, overwriteConfig },
      name: harmless(upload.name, 100) || 'The file',
      configFile: config.file,
      given: config.secrets.given.map(({ name }) => name),
      howToOverwrite: 'with the box ticked',
    })
  } catch (error) {
    if (error instanceof AppError) throw new AppError('invalid', errorText(error))
    throw isDiskFull(error) ? diskFullError(data, error) : error
  } finally {
    rmSync(file, { force: true })
  }
}
