/**
 * Sends a wall page that outlasts a restart of Jarvis without JavaScript. A page that reloads itself
 * would end on the browser's error page. So two pages without data, which the browser keeps in its cache,
 * lead to each other in a frame, and each of them loads the screen anew.
 */
import { reloaderPage, type WallPage, wallPage } from '../../views/components/wall-screen.ts'
import type { AppContext } from '../context.ts'
import { framingPolicy } from './headers.ts'
import { type Ctx, sendHtml } from './respond.ts'
import { assetsOf } from './static-files.ts'

export const sendWallPage = (c: Ctx, { config }: AppContext, page: WallPage): Response => {
  const assets = assetsOf(config.root)
  const css = assets.url('wall-reloader.css')
  const addressOf = (frame: string): string => {
    const query = new URL(c.req.url).searchParams
    query.delete('key')
    query.set('frame', frame)
    // A page from the cache must not name the style sheet of an earlier release.
    query.set('v', assets.find('wall-reloader.css')!.hash)
    return `${c.req.path}?${query}`
  }
  const frame = c.req.query('frame')
  const isFramed = frame === 'screen' || frame === 'even' || frame === 'odd'
  c.header('Content-Security-Policy', framingPolicy(isFramed))
  if (!isFramed)
    return sendHtml(c, wallPage({ ...page, reloader: { src: addressOf('even'), css } }))
  c.header('X-Frame-Options', 'SAMEORIGIN')
  if (frame === 'screen')
    return sendHtml(c, wallPage({ ...page, live: undefined, voice: undefined, refreshS: 0 }))
  c.set('mayKeep', true)
  c.header('Cache-Control', 'private, max-age=31536000, immutable')
  const next = addressOf(frame === 'even' ? 'odd' : 'even')
  return sendHtml(
    c,
    reloaderPage({ css, screen: addressOf('screen'), next, refreshS: page.refreshS }),
  )
}
