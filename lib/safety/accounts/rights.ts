/**
 * What a requester may do now. Conversations, jobs and approvals store their requester with the scope of
 * that moment, and outlive it.
 */
import type { Clock } from '../../base/clock.ts'
import { clean } from '../../base/log.ts'
import { accountOf, isRunToken, type Scope } from '../../base/requester.ts'
import type { Accounts } from './accounts.ts'
import type { Caller } from './auth.ts'
import { covers, lesser } from './scopes.ts'
import type { Key, Keys } from './tokens.ts'

export type Holder = Pick<Caller, 'kind' | 'name' | 'scope' | 'token'>

export type Rights = {
  /**
   * Why it may no longer work with this scope, as a sentence; undefined if it may. Default: the scope that
   * it had, at most operate.
   */
  whyEnded(holder: Holder, need?: Scope): string | undefined
  /** The same for a request that waits for approval. That of an agent outlives the end of its run. */
  whyWithdrawn(holder: Holder, need: Scope): string | undefined
}

type Options = {
  clock: Pick<Clock, 'now'>
  accounts: Pick<Accounts, 'find' | 'wasRemoved'>
  tokens: Pick<Keys, 'byId'>
}

/** `scope`: undefined if the access has ended. */
type Standing = { scope: Scope | undefined; why: string }

export const createRights = ({ clock, accounts, tokens }: Options): Rights => {
  const ofAccount = (name: string): Standing | undefined => {
    const role = accounts.find(name)?.role
    if (role) return { scope: role, why: `${clean(name)} now has the role ${role}.` }
    const why = `The account ${clean(name)} was removed.`
    return accounts.wasRemoved(name) ? { scope: undefined, why } : undefined
  }

  /** A key is kept for 90 days after its end, longer than any work that it has started. */
  const ofKey = (key: Key | undefined): Standing | undefined => {
    if (!key) return undefined
    const token = `The token ${clean(key.name)}`
    if (key.account !== null && accounts.wasRemoved(key.account)) return ofAccount(key.account)
    if (key.revokedAt !== null)
      return { scope: undefined, why: `${token} was revoked by ${clean(key.revokedBy ?? '')}.` }
    if (key.expiresAt !== null && key.expiresAt <= clock.now())
      return { scope: undefined, why: `${token} has expired.` }
    const owner = clean(key.account ?? '')
    return {
      scope: key.scope,
      why: `${token} belongs to ${owner}, who now has the role ${key.scope}.`,
    }
  }

  /** Undefined for Jarvis itself and the command line, whose rights nobody can take away. */
  const standingOf = (holder: Holder): Standing | undefined => {
    if (holder.token) return ofKey(tokens.byId(holder.token.id))
    const account = accountOf(holder)
    return account === undefined ? undefined : ofAccount(account)
  }

  const ofRunOwner = ({ parent, account }: Key): Standing | undefined => {
    if (parent === null) return account === null ? undefined : ofAccount(account)
    return ofKey(tokens.byId(parent))
  }

  const shortOf = (standing: Standing | undefined, need: Scope): string | undefined =>
    !standing || (standing.scope && covers(standing.scope, need)) ? undefined : standing.why

  return {
    whyEnded: (holder, need = lesser(holder.scope, 'operate')) => shortOf(standingOf(holder), need),
    whyWithdrawn(holder, need) {
      const key = holder.token && tokens.byId(holder.token.id)
      const isOfEndedRun = key && isRunToken(key) && key.revokedBy === 'Jarvis'
      return shortOf(isOfEndedRun ? ofRunOwner(key) : standingOf(holder), need)
    },
  }
}
