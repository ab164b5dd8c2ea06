/**
 * Routes for the command line, over the control socket: tokens, accounts, backups and status. The
 * network listener never passes requests to this site, and each request is checked again for the
 * socket.
 */

import { randomBytes } from 'node:crypto'
import { Hono } from 'hono'
import { bodyLimit } from 'hono/body-limit'
import * as z from 'zod'
import { nameWarnings } from '../../lib/assistant/runbooks/names.ts'
import { AppError, toAppError } from '../../lib/base/errors.ts'
import { type Auth, type Caller, personCaller } from '../../lib/safety/accounts/auth.ts'
import { unconfirmedLogin } from '../../lib/safety/accounts/login.ts'
import type { Admin } from '../../lib/startup/setup/admin.ts'
import { requireDecider, whyNotApprove } from '../../lib/tools/approvers.ts'
import { toolNamed } from '../../lib/tools/registry.ts'
import { brief } from '../../views/cluster/brief.ts'
import { readSchedule } from '../api/schedule.ts'
import { asFailure, planJson, resultJson, statusFor } from '../cluster/actions.ts'
import type { App, AppContext, HttpEnv } from '../context.ts'
import { statusOf } from '../http/errors.ts'
import { type Ctx, sendJson } from '../http/respond.ts'
import { type ReportContext, reportNow } from '../report/report.ts'
import { briefSafety } from '../safety/status.ts'
import { stopJson } from '../safety/stop.ts'
import { addLocalChat, type LocalChatContext } from './chat.ts'

const name = z.string().min(1).max(200)
const proof = z.strictObject({
  name: z.string().max(200).optional(),
  password: z.string().max(1024),
})
const newToken = z.strictObject({
  name,
  scope: z.enum(['view', 'operate', 'admin']),
  expiresAt: z.number().int().optional(),
  proof: proof.optional(),
})
const newPassword = z.strictObject({
  name,
  password: z.string().max(1024),
  proof: proof.optional(),
})
const removal = z.strictObject({ name, proof })
const newAccount = newPassword.extend({ role: z.enum(['view', 'operate', 'admin']).optional() })
const lostFactor = z.strictObject({ name, proof: proof.required() })
const use = proof.extend({
  tool: z.string().max(200),
  args: z.record(z.string(), z.unknown()),
  plan: z.boolean(),
})
const confirmation = proof.extend({
  session: z.string().max(100),
  nonce: z.string().max(100),
  hash: z.string().max(100),
  typed: z.string().max(100).optional(),
})
const file = z.strictObject({
  file: z.string().startsWith('/'),
  withSecrets: z.boolean().optional(),
})
const secret = z.strictObject({ name: z.string(), value: z.string() })

export type LocalContext = Pick<
  AppContext,
  | 'config'
  | 'version'
  | 'clock'
  | 'cluster'
  | 'sites'
  | 'failure'
  | 'incidents'
  | 'safety'
  | 'schedule'
  | 'self'
> & {
  admin: Admin
  startedAt: number
  runbooks: Pick<AppContext['runbooks'], 'own'>
  auth: Pick<Auth, 'logins'>
  stop: Pick<AppContext['stop'], 'release' | 'state'>
  tools: Pick<AppContext['tools'], 'call' | 'dryRun' | 'schemaOf' | 'open' | 'confirm' | 'deny'>
} & Pick<LocalChatContext, 'chat' | 'address'> &
  ReportContext

/** Whether the request is for this site, not for the public one. */
export const isLocal = (request: Request): boolean =>
  new URL(request.url).pathname.startsWith('/local/')

export const createLocal = ({ admin, ...app }: LocalContext): App => {
  const router = new Hono<HttpEnv>()
  /** A person who has entered the password. */
  const personBy = async ({ name, password }: z.infer<typeof proof>): Promise<Caller> => {
    const account = await app.auth.logins.prove({ name, password, from: 'local' })
    const approvesAfter = account.isConfirmed ? account.approvesAfter : null
    return personCaller({ ...account, approvesAfter }, { from: 'local' })
  }
  /** The same with a login that may decide. */
  const approverBy = async (who: z.infer<typeof proof>) => {
    const { approvesAfter, ...caller } = await personBy(who)
    if (approvesAfter === undefined) throw unconfirmedLogin()
    return { ...caller, approvesAfter }
  }
  router.use(async (c, next) => {
    if (c.env?.local !== true) throw new AppError('not-found', 'There is nothing here.')
    await next()
  })
  // A question may include text from a pipe.
  const room = {
    slip: bodyLimit({ maxSize: 64 * 1024 }),
    letter: bodyLimit({ maxSize: 512 * 1024 }),
  }
  router.use((c, next) => room[c.req.path === '/local/chat' ? 'letter' : 'slip'](c, next))

  router.get('/local/status', (c) =>
    sendJson(
      c,
      brief({
        snapshot: app.cluster.snapshot(),
        mode: app.config.mode,
        version: app.version,
        pid: process.pid,
        upSeconds: Math.floor((app.clock.now() - app.startedAt) / 1000),
        problems: app.incidents.problems(),
        safety: briefSafety(app),
      }),
    ),
  )

  router.get('/local/unknown-names', (c) =>
    sendJson(c, nameWarnings(app.config, app.runbooks.own(), app.sites)),
  )

  router.get('/local/report', (c) => sendJson(c, reportNow(app)))
  router.get('/local/schedule', (c) => sendJson(c, readSchedule(app)))

  router.get('/local/tokens', async (c) => sendJson(c, await admin.listTokens()))
  router.post('/local/tokens', async (c) =>
    sendJson(c, await admin.createToken(await read(c.req, newToken))),
  )
  router.delete('/local/tokens/:which', async (c) =>
    sendJson(c, await admin.revokeToken(c.req.param('which'))),
  )

  router.get('/local/accounts', async (c) => sendJson(c, await admin.listAccounts()))
  router.post('/local/accounts', async (c) =>
    sendJson(c, await admin.addAccount(await read(c.req, newAccount))),
  )
  router.post('/local/accounts/remove', async (c) =>
    sendJson(c, await admin.removeAccount(await read(c.req, removal))),
  )
  router.post('/local/password', async (c) =>
    sendJson(c, await admin.setPassword(await read(c.req, newPassword))),
  )

  router.post('/local/lost-factor', async (c) =>
    sendJson(c, await admin.removeLostFactor(await read(c.req, lostFactor))),
  )

  // Releasing STOP needs the password of a person; a shell on this host is not enough.
  router.post('/local/resume', async (c) => {
    const person = await approverBy(await read(c.req, proof))
    requireDecider(person)
    app.stop.release({ by: person.name, from: 'local', kind: 'person' })
    return sendJson(c, stopJson(app.stop.state()))
  })

  router.get('/local/tools/:name', (c) => {
    const tool = toolNamed(c.req.param('name'))
    return tool ? sendJson(c, { name: tool.name, schema: app.tools.schemaOf(tool) }) : c.notFound()
  })

  // With a password, the tool runs on behalf of that person.
  router.post('/local/tool', async (c) => {
    const { name, password, plan, ...asked } = await read(c.req, use)
    const caller = await personBy({ name, password })
    if (plan) return sendJson(c, planJson(await app.tools.dryRun({ ...asked, caller })))
    const result = await app.tools.call({ ...asked, caller })
    if (result.error) throw asFailure(result)
    return sendJson(c, resultJson(result), statusFor(result))
  })

  // Approvals: open, read in the terminal, confirm. Both requests need the password.
  router.post('/local/approvals/:id/open', async (c) => {
    const person = await approverBy(await read(c.req, proof))
    const asked = app.safety.approvals.find(idIn(c))
    const whyNot = asked && whyNotApprove(asked, person)
    if (whyNot) throw whyNot
    const session = randomBytes(16).toString('hex')
    const opened = await app.tools.open(idIn(c), { account: person.name, session })
    const { approval, nonce, expiresAt } = opened
    const seconds = Math.floor((expiresAt - app.clock.now()) / 1000)
    return sendJson(c, {
      id: approval.id,
      session,
      nonce,
      hash: approval.hash,
      typed: approval.typed ?? null,
      seconds,
    })
  })
  router.post('/local/approvals/:id/confirm', async (c) => {
    const { name, password, session, ...answer } = await read(c.req, confirmation)
    const caller = await approverBy({ name, password })
    const result = await app.tools.confirm(idIn(c), { caller, session }, answer)
    if (result.error) throw asFailure(result)
    return sendJson(c, resultJson(result), statusFor(result))
  })
  router.post('/local/approvals/:id/deny', async (c) => {
    app.tools.deny(idIn(c), await approverBy(await read(c.req, proof)))
    return sendJson(c, {})
  })

  router.post('/local/backup', async (c) => {
    const { file: target, ...options } = await read(c.req, file)
    return sendJson(c, await admin.backup(target, options))
  })

  router.get('/local/secrets', async (c) => sendJson(c, await admin.listSecrets()))
  router.post('/local/secrets', async (c) => {
    await admin.setSecret(await read(c.req, secret))
    return sendJson(c, {})
  })
  router.delete('/local/secrets/:name', async (c) => {
    await admin.removeSecret(c.req.param('name'))
    return sendJson(c, {})
  })

  addLocalChat(router, app)

  router.notFound((c) =>
    sendJson(c, refusal(new AppError('not-found', 'This server does not know that.')), 404),
  )
  router.onError((thrown, c) => {
    const error = toAppError(thrown)
    return sendJson(c, refusal(error), statusOf[error.kind])
  })
  return router
}

const idIn = (c: Ctx): number => {
  const id = c.req.param('id') ?? ''
  return /^\d{1,15}$/.test(id) ? Number(id) : 0
}

const refusal = ({ kind, message, next, details }: AppError) => ({
  error: { kind, message, next, details },
})

const read = async <T>(request: { json(): Promise<unknown> }, shape: z.ZodType<T>): Promise<T> => {
  const checked = shape.safeParse(await request.json().catch(() => undefined))
  if (checked.success) return checked.data
  const mistakes = checked.error.issues.map((i) => `${i.path.join('.') || 'body'}: ${i.message}`)
  throw new AppError('invalid', mistakes.join('; '))
}
