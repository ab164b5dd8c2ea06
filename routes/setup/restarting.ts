import { paths } from '../../lib/base/urls.ts'
import { restartingPage } from '../../views/setup/saved.ts'
import type { AppContext } from '../context.ts'
import { type Ctx, sendPage } from '../http/respond.ts'

/** The page's script goes on as soon as Jarvis is back. The header serves browsers without scripts. */
export const sendRestarting = (
  c: Ctx,
  app: AppContext,
  headline: string,
): ReturnType<typeof sendPage> => {
  c.header('Refresh', `15; url=${paths.hud()}`)
  return sendPage(c, app, restartingPage(headline))
}
