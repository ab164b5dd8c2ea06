import { readFile } from 'node:fs/promises'
import { extname, join } from 'node:path'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import { manualPage } from '../../views/help/manual.ts'
import { formIn } from '../http/page-formats.ts'
import { sendPage, sendText, varies } from '../http/respond.ts'
import { type MediaType, route } from '../http/route.ts'
import { listManual } from './manual-files.ts'

const IMAGES: Record<string, MediaType> = { '.png': 'image/png', '.webp': 'image/webp' }

export const showManual = route(
  {
    method: 'get',
    path: paths.manual(':page'),
    scope: 'view',
    taints: false,
    summary: 'A page of the manual, or one of its screenshots. As text, it is Markdown.',
    params: { page: 'Its name: install, reference-zfs.' },
    types: ['text/html', 'text/plain', ...Object.values(IMAGES)],
    outcomes: { 404: 'The manual has no such page.' },
  },
  async ({ c, params }, app) => {
    const files = listManual(app.config.root)
    const file = files.find(({ name }) => name === params.page)
    if (!file)
      throw new AppError('not-found', 'The manual has no such page.', {
        details: { near: paths.help() },
      })
    const content = await readFile(join(app.config.root, file.path))
    const type = IMAGES[extname(file.path)]
    if (type) return new Response(content, { headers: { 'Content-Type': type } })
    varies(c)
    return formIn(c) === 'html'
      ? sendPage(c, app, manualPage(file, String(content), files))
      : sendText(c, String(content))
  },
)
