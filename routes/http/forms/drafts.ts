/** Keeps a form that was sent after its login had ended, until the same account opens its page in the same browser. */
import { bodyLimit } from 'hono/body-limit'
import { hours } from '../../../lib/base/clock.ts'
import { AppError } from '../../../lib/base/errors.ts'
import { limits } from '../../../lib/base/limits.ts'
import { withoutSecrets } from '../../../lib/base/mask/mask.ts'
import { paths } from '../../../lib/base/urls.ts'
import type { AppContext } from '../../context.ts'
import type { Ctx } from '../respond.ts'
import { routeOf } from '../route.ts'
import { readBody } from '../validate.ts'
import { pickTexts, type RefusedForm } from './refused.ts'
import { findWriter, markWriter } from './writer.ts'

type Draft = { account: string; browser: string; page: string; form: RefusedForm; until: number }

const WAITS_MS = hours(12)
const MOST_PER_ACCOUNT = 5
/** A form takes up to nine bytes for a character. */
const MOST_BYTES = limits.file.most * 10
/** These names hold a secret in any form. A route declares its others as `secrets`. */
const SECRET_NAME = /^(?:password|passphrase|secret|token|code)(?:\.|$)/

const readForm = async (c: Ctx): Promise<Record<string, unknown> | undefined> => {
  if (!/^application\/x-www-form-urlencoded/i.test(c.req.header('content-type') ?? ''))
    return undefined
  let body: Record<string, unknown> | undefined
  const limited = bodyLimit({ maxSize: MOST_BYTES, onError: () => new Response() })
  await limited(c, async () => {
    body = await readBody(c)
  }).catch(() => undefined)
  return body
}

/** A text with a secret in it is not filled in again, because its stars would be saved. */
const toDraftForm = (c: Ctx, body: Record<string, unknown>): RefusedForm => {
  const declared = routeOf(c)?.secrets ?? []
  const [typed, masked] = [new Map<string, string[]>(), [] as string[]]
  for (const [name, values] of pickTexts(body)) {
    if (SECRET_NAME.test(name) || declared.includes(name)) continue
    const safe = values.map((value) => withoutSecrets(value))
    if (safe.every((value, at) => value === values[at])) typed.set(name, values)
    else masked.push(...safe)
  }
  const error = new AppError('unauthorized', 'Your login had expired, so nothing was sent.', {
    next: 'Send it again if you still want that. Passwords and secrets were not kept.',
  })
  // A piece of a string keeps the whole request in memory, with its secrets.
  return { ...structuredClone({ typed, masked }), action: new URL(c.req.url).pathname, error }
}

export const createDrafts = (app: Pick<AppContext, 'clock' | 'auth'>) => {
  /** The newest comes first. */
  let drafts: Draft[] = []
  const listFresh = (): Draft[] => drafts.filter(({ until }) => until > app.clock.monotonic())
  return {
    /** `page` is the address of the page with the form. The body of a stranger is not even read. */
    async keep(c: Ctx, page: string): Promise<void> {
      const writer = c.req.path !== paths.logout() && routeOf(c) ? findWriter(c, app) : undefined
      const body = writer && (await readForm(c))
      if (!writer || !body) return
      const { account, browser } = writer
      const until = app.clock.monotonic() + WAITS_MS
      const others = listFresh().filter((one) => one.browser !== browser || one.page !== page)
      const own = others.filter((one) => one.account === account).slice(0, MOST_PER_ACCOUNT - 1)
      drafts = [
        { account, browser, page, form: toDraftForm(c, body), until },
        ...others.filter((one) => one.account !== account || own.includes(one)),
      ]
    },
    /** Call it for each page that a session opens, because it also marks the browser. */
    take(c: Ctx, account: string, session: string): RefusedForm | undefined {
      const { browser } = markWriter(c, app, account, session)
      const { pathname, search } = new URL(c.req.url)
      const found = listFresh().find(
        (one) =>
          one.account === account && one.browser === browser && one.page === pathname + search,
      )
      drafts = listFresh().filter((one) => one !== found)
      return found?.form
    },
  }
}
