/** The part of `jarvis setup` that creates tokens, for a new installation or an existing one. */

import { type ClusterConfig, type SiteConfig, tokenFor } from '../lib/base/config/cluster.ts'
import type { Config } from '../lib/base/config/config.ts'
import type { TokenRole } from '../lib/base/config/connections.ts'
import { AppError } from '../lib/base/errors.ts'
import { allowDownloads } from '../lib/cluster/proxmox/grants.ts'
import { applyPlan, type RoleToken } from '../lib/startup/setup/apply-plan.ts'
import type { SiteLabel } from '../lib/startup/setup/config-text.ts'
import { findAnsweringNode } from '../lib/startup/setup/configured-nodes.ts'
import type { SessionOptions, SetupSession } from '../lib/startup/setup/first-connection.ts'
import { placesFrom, rolesFrom, tokenNameFrom } from '../lib/startup/setup/options.ts'
import {
  grantedPlaces,
  plan,
  readExistingAccess,
  type SetupStep,
  tokenIdOf,
  userOf,
} from '../lib/startup/setup/plan.ts'
import type { Places } from '../lib/startup/setup/rights.ts'
import { addTokens, configOf, labelFrom, siteIn } from '../lib/startup/setup/site-file.ts'
import { checkToken, type LackingPrivilege } from '../lib/startup/setup/verify-token.ts'
import { demandWritable } from '../lib/startup/setup/write-config.ts'
import { type Args, textOf } from './command.ts'
import { exit, type Io } from './io.ts'
import { logIn, tokensByHand } from './setup-questions.ts'

export const asText = (steps: SetupStep[]) =>
  steps.map((s) => `# ${s.why}\n${s.command}`).join('\n')

export const placesOf = (args: Args): Places => {
  const storage = args.values.storage
  return placesFrom(textOf(args, 'pool'), Array.isArray(storage) ? storage.map(String) : [])
}

/** `--token-name`, else the name that the tokens of `cluster` have. */
export const tokenNameOf = (args: Args, cluster?: ClusterConfig): string | undefined => {
  const [user, name] = (cluster && tokenFor(cluster, 'audit'))?.id.split('!') ?? []
  return tokenNameFrom(textOf(args, 'token-name')) ?? (user === userOf('audit') ? name : undefined)
}

/** The configuration in `file`, whatever mode the environment asks for. Throws `invalid`. */
export const configIn = (file: string, io: Io): Config => configOf({ ...io, file })

/** `--site` and `--site-name`; undefined without them. Throws `invalid`. */
export const labelOf = (args: Args): SiteLabel | undefined => {
  const [id, name] = [textOf(args, 'site'), textOf(args, 'site-name')]
  if (id !== undefined) return labelFrom(id, name)
  if (name === undefined) return undefined
  throw new AppError('invalid', '--site-name needs --site ID.')
}

/** The site that `--site` names, else the one without an id. Throws `not-found`. */
export const chosenSite = (args: Args, config: Config): SiteConfig => {
  const label = labelOf(args)
  if (label || config.cluster) return siteIn(config, label?.id)
  throw new AppError('not-found', 'Every site has an id.', {
    next: `Name one with --site: ${config.clusters.map(({ id }) => id).join(', ')}.`,
  })
}

/** Shows the missing steps and runs them. Tokens whose id is in `kept` are not replaced. */
export const makeTokens = async (
  args: Args,
  io: Io,
  session: SetupSession,
  roles: TokenRole[],
  {
    kept = [],
    name = tokenNameOf(args),
    isRenewal = false,
  }: { kept?: readonly string[]; name?: string | undefined; isRenewal?: boolean } = {},
): Promise<RoleToken[]> => {
  const existing = await readExistingAccess(session)
  // Connecting again must not widen what the role environments may use.
  const isKept = (isRenewal || args.values.reconnect) && !args.values.pool && !args.values.storage
  const places = (isKept && grantedPlaces(existing)) || placesOf(args)
  const steps = plan(existing, roles, places, name).filter(
    (step) => !kept.includes(step.token?.id ?? step.replaces ?? ''),
  )
  if (roles.includes('environments') && !isKept) {
    const holder = existing.storages.find(({ content }) => content.includes('vztmpl'))?.storage
    io.err(
      `Optional, afterwards: ${allowDownloads(tokenIdOf('environments', name), holder ?? 'local')}`,
    )
  }
  if (steps.length === 0) return []
  io.err(`These changes are needed in Proxmox:\n${asText(steps)}`)
  const replaced = steps.filter((s) => s.replaces)
  if (replaced.length)
    io.err(
      'An existing token is replaced. Anything that still uses it, such as another Jarvis, loses access. To keep it, use --token-name NAME.',
    )
  if (await mayChangeProxmox(args, io))
    return applyPlan(session, steps, (s) => io.err(`  ${s.command}`))
  return tokensByHand(steps, io)
}

export const mayChangeProxmox = async (args: Args, io: Io, fallback = 'yes'): Promise<boolean> => {
  if (args.values.yes) return true
  if (!io.isTTY) return false
  const answer = await io.ask('Make these changes now with your login? (yes/no)', fallback)
  return /^y(es)?$/i.test(answer)
}

/** Logs in with each token and compares its privileges with what its roles need. */
export const checkAll = async (
  tokens: RoleToken[],
  options: SessionOptions,
  places: Places | undefined,
  io: Io,
) => {
  const missing: LackingPrivilege[] = []
  for (const token of tokens) missing.push(...(await checkToken(options, token, places)))
  for (const { role, privilege, path, why, mend, partly } of missing) {
    io.err(
      `${role}: ${partly ? 'only partly granted' : 'missing'}: ${privilege} on ${path} (${why})`,
    )
    io.err(`  ${mend}`)
  }
  return missing
}

/** The role of `--add`; undefined without that option. Throws `invalid`. */
export const addedRole = (args: Args): TokenRole | undefined => {
  const word = textOf(args, 'add')
  return word === undefined ? undefined : rolesFrom([word]).find((role) => role === word)
}

/** Gives an installation one more role, or completes the permissions of one that it has. */
export const addRole = async (
  role: TokenRole,
  file: string,
  args: Args,
  io: Io,
): Promise<number> => {
  const cluster = chosenSite(args, configIn(file, io))
  const name = tokenNameOf(args, cluster)
  const present = tokenFor(cluster, role)
  if (present && (present.id !== tokenIdOf(role, name) || textOf(args, 'token-id')))
    throw new AppError('conflict', `The token ${present.id} has the role ${role} already.`, {
      next: `jarvis doctor names what it lacks. For a new token, remove the role from ${file} first.`,
    })
  demandWritable(file)
  const options = await findAnsweringNode(cluster, io.clock)
  const { session, ownToken } = await logIn(args, io, options, [role])
  const kept = present ? [{ ...present, roles: [role] }] : []
  const added = await (ownToken
    ? session.call('GET', '/version').then(() => [ownToken])
    : makeTokens(args, io, session, [role], { kept: kept.map(({ id }) => id), name })
  ).finally(() => session.close())
  if (added.length > 0) addTokens({ ...io, file }, cluster.id, added)
  const missing = await checkAll([...kept, ...added], options, placesOf(args), io)
  const text = present
    ? `${file} has the role ${role}.`
    : `Written: ${file}. Restart the server to use the role ${role}.`
  io.out(args.values.json ? JSON.stringify({ file, role, missing }) : text)
  return missing.length > 0 ? exit.failure : exit.ok
}
