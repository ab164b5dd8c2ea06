/** Records logins and changes of keys and passwords in the audit log. */

import { unlessFull } from '../../lib/base/db/disk-full.ts'
import type { AppError } from '../../lib/base/errors.ts'
import { clean } from '../../lib/base/log.ts'
import type { AppContext } from '../context.ts'
import type { Ctx } from './respond.ts'

export type RouteAuditAction =
  | 'alert-channel.add'
  | 'alert-channel.change'
  | 'alert-channel.invite'
  | 'alert-channel.remove'
  | 'alert-channel.unpair'
  | 'alert-quiet-hours.change'
  | 'application.change'
  | 'application.join'
  | 'application.split'
  | 'backup-file.download'
  | 'backup-file.list'
  | 'chat.delete'
  | 'check.add'
  | 'check.change'
  | 'check.remove'
  | 'check.pause'
  | 'check.status-page'
  | 'check.resume'
  | 'database.restore'
  | 'name.accept'
  | 'name.remove'
  | 'proxy.accept'
  | 'proxy.remove'
  | 'https.authority'
  | 'https.renew'
  | 'account.confirm'
  | 'account.refuse'
  | 'account.remove'
  | 'account.role'
  | 'invitation'
  | 'invitation.create'
  | 'invitation.withdraw'
  | 'environment-service.open'
  | 'factor.add'
  | 'factor.remove'
  | 'login'
  | 'logout'
  | 'memory.edit'
  | 'memory.forget'
  | 'memory.pin'
  | 'memory.remember'
  | 'memory.restore'
  | 'memory.unpin'
  | 'memory.verify'
  | 'welcome'
  | 'password.change'
  | 'secret.remove'
  | 'model.test'
  | 'ssh.connect'
  | 'ssh.test'
  | 'model.connect'
  | 'model.disconnect'
  | 'secret.set'
  | 'password.check'
  | 'session.end'
  | 'setup.carry-out'
  | 'setup.demo'
  | 'setup.write'
  | 'site.add'
  | 'site.remove'
  | 'token.create'
  | 'token.revoke'
  | 'wall-key.create'
  | 'wall-key.revoke'

/** Longest account name. Typed names can have up to 64 KiB. */
const LONGEST_NAME = 40

/** Removes control characters from a typed name and shortens it. */
const asName = (typed: string) => clean(typed).slice(0, LONGEST_NAME)

/** The account or key of a row as its target, so that the table names it. */
const aboutAccess = (what: RouteAuditAction, { name, before, role }: Record<string, unknown>) => {
  const kind = /^(account|token|wall-key|name|proxy)\./.exec(what)?.[1]
  if (!kind || name === undefined) return {}
  return {
    target: `${kind}/${name}`,
    ...(before !== undefined && { reason: `${before} → ${role}` }),
  }
}

/** `who` is needed if nobody has logged in yet. `details` must not contain secrets. */
export const record = (
  c: Ctx,
  { auditLog }: Pick<AppContext, 'auditLog'>,
  what: RouteAuditAction,
  outcome: 'done' | 'refused',
  { who, ...args }: { who?: string; [detail: string]: string | number | undefined } = {},
): void => {
  const caller = c.get('caller')
  auditLog.write({
    who: who === undefined ? (caller?.name ?? 'somebody') : asName(who),
    kind: caller?.kind,
    from: c.get('client').from,
    what,
    args,
    ...aboutAccess(what, args),
    verdict: outcome === 'done' ? 'run' : 'refuse',
    outcome,
  })
}

/**
 * Records a failed login. Attempts that the throttle refuses are not recorded, because a client can
 * send any number of them.
 */
export const recordRefusal = (
  c: Ctx,
  app: Pick<AppContext, 'auditLog' | 'log'>,
  what: 'login' | 'welcome' | 'invitation' | 'password.check',
  { kind }: AppError,
  who?: string,
): void => {
  if (kind !== 'unauthorized' && kind !== 'forbidden') return
  const name = who || c.get('caller')?.name || 'somebody'
  unlessFull(
    () => record(c, app, what, 'refused', { who: name, why: kind }),
    () => undefined,
  )
  app.log.warn(`${what}: refused`, { from: c.get('client').from, why: kind })
}
