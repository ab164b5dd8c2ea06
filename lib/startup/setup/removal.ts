/** Plans the removal of what `plan.ts` has made in Proxmox. What anything else still uses stays. */
import { TEMPLATES_ROLE } from '../../cluster/proxmox/grants.ts'
import type { SetupSession } from './first-connection.ts'
import { roles } from './options.ts'
import { commentOf, deleteWord, readExistingAccess, type SetupStep, step, userOf } from './plan.ts'
import { grantsOf } from './rights.ts'

/** `kept` says what stays, and why. */
export type SetupRemoval = { steps: SetupStep[]; kept: string[] }

/** `own`: the ids of the tokens of this installation. */
export const planRemoval = async (
  session: SetupSession,
  own: readonly string[],
): Promise<SetupRemoval> => {
  const existing = await readExistingAccess(session)
  const users = roles.map(userOf).filter((user) => existing.users.has(user))
  const steps: SetupStep[] = []
  const kept = own
    .filter((id) => existing.tokens.has(id) && !users.includes(id.split('!')[0]!))
    .map((id) => `${id} stays: the set-up has not made it.`)
  const remove = (why: string, command: string, path: string) =>
    steps.push(step(why, `pveum ${command}`, 'DELETE', path))

  const staying = new Set<string>()
  for (const user of users) {
    const tokens = [...existing.tokens].filter((id) => id.startsWith(`${user}!`))
    const others = tokens.filter((id) => !own.includes(id))
    if (others.length === 0) {
      remove(
        'the user, with its tokens and permissions',
        `user delete ${user}`,
        `/access/users/${user}`,
      )
      continue
    }
    staying.add(user)
    kept.push(`${user} stays: it has other tokens (${others.join(', ')}).`)
    for (const name of tokens.filter((id) => own.includes(id)).map((id) => id.split('!')[1]))
      remove(
        'the token of this Jarvis',
        `user token ${deleteWord(existing.version)} ${user} ${name}`,
        `/access/users/${user}/token/${name}`,
      )
  }

  const acl = [...existing.acl]
    .map((key) => key.split(' '))
    .filter(([, who]) => !own.includes(who!) || !users.includes(who!.split('!')[0]!))
    .filter(([, who]) => !users.includes(who!) || staying.has(who!))
  for (const { name, privileges } of roles
    .flatMap((role) => grantsOf(role))
    .flatMap((g) => g.roles)
    .concat(TEMPLATES_ROLE))
    if (privileges && existing.roles.has(name) && !acl.some(([, , role]) => role === name))
      remove('a role that nobody has any more', `role delete ${name}`, `/access/roles/${name}`)

  const pools = await session.call<{ poolid: string; comment?: string }[]>('GET', '/pools')
  for (const { poolid, comment } of pools) {
    if (![commentOf('environments'), commentOf('restore')].includes(comment?.trim() ?? '')) continue
    const { members } = await session.call<{ members: unknown[] }>('GET', `/pools/${poolid}`)
    if (members.length > 0 || acl.some(([path]) => path === `/pool/${poolid}`))
      kept.push(`The pool ${poolid} stays: it is in use.`)
    else remove(`the empty pool ${poolid}`, `pool delete ${poolid}`, `/pools/${poolid}`)
  }
  return { steps, kept }
}
