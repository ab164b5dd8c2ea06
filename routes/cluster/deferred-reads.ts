/** Lets a browser show a page before the readings that take Proxmox seconds. */
import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import type { RangeName } from '../../views/cluster/time-range.ts'
import { formIn, spanQuery } from '../http/page-formats.ts'
import { isNavigation } from '../http/request.ts'
import type { Ctx } from '../http/respond.ts'
import type { LiveRead } from './live-reads.ts'

/** The query of a page with graphs and deferred readings. */
export const deferringQuery = (among?: readonly RangeName[]) => () =>
  spanQuery(among)().extend({
    whole: z
      .literal('1')
      .optional()
      .meta({ description: 'Browsers only: wait for the slow readings.' }),
  })

/**
 * The reader for slow readings. For a browser that opens the page it asks nothing, and gives the
 * address of the whole page instead. All other clients wait for `read`.
 */
export const deferring = (c: Ctx, read: LiveRead): LiveRead => {
  if (!isNavigation(c) || formIn(c) !== 'html' || c.req.query('whole')) return read
  const url = new URL(c.req.url)
  url.searchParams.set('whole', '1')
  return async () => ({
    error: new AppError('busy', 'Asking Proxmox…'),
    deferredTo: url.pathname + url.search,
  })
}
