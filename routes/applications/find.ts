import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import type { JudgedApplication } from '../../lib/cluster/applications/types.ts'
import type { AppContext } from '../context.ts'

export const APP_PARAMS = { id: 'The id of the application, as /api/applications lists it.' }
export const NO_SUCH_APP = { 404: 'There is no such application.' }

export const findApplication = (
  { applications }: Pick<AppContext, 'applications'>,
  id: string,
): JudgedApplication => {
  const found = applications.list().find((one) => one.id === id)
  if (found) return found
  throw new AppError('not-found', 'Jarvis knows no such application.', {
    next: `It may have been joined with another application, or removed. See ${paths.apps()}.`,
  })
}
