/** Formats and time span of pages about one object. */
import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import type { PageBody } from '../../views/cluster/page-header.ts'
import { type RangeName, rangeNames } from '../../views/cluster/time-range.ts'
import type { AppContext } from '../context.ts'
import {
  type Ctx,
  formOf,
  type ResponseFormat,
  sendJson,
  sendPage,
  sendText,
  varies,
} from './respond.ts'

/** `?as=json` and `?as=text` override the headers, so that links can choose the format. */
export const formIn = (c: Ctx): ResponseFormat => {
  const as = c.req.query('as')
  if (as === undefined) return formOf(c)
  if (as === 'html' || as === 'text' || as === 'json') return as
  throw new AppError('invalid', 'There is no such form.', {
    details: { as: 'expected html, text or json' },
  })
}

/** A route with `movedTo` has no `html`. */
export type Forms<Json> = { html?(): PageBody; text(): string; json(): Json }

export const send = <Json>(c: Ctx<Json>, app: AppContext, forms: Forms<NoInfer<Json>>) => {
  varies(c)
  const form = formIn(c)
  if (form === 'json') return sendJson(c, forms.json())
  if (form === 'text' || !forms.html) return sendText(c, forms.text())
  return sendPage(c, app, forms.html())
}

/** `?span=hour`; a day by default. */
export const spanQuery =
  (among: readonly RangeName[] = rangeNames) =>
  () =>
    z.object({
      span: z
        .enum(among, `expected one of ${among.join(', ')}`)
        .default('day')
        .meta({ description: 'How far back the graphs look.' }),
    })
