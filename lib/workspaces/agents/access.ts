/** What a run may reach: its login at Anthropic, its MCP servers, and Jarvis itself. */

import { agentOf } from '../../base/agents.ts'
import { AppError } from '../../base/errors.ts'
import { runFamilyOf } from '../../base/requester.ts'
import { paths } from '../../base/urls.ts'
import type { Keys, NewKey } from '../../safety/accounts/tokens.ts'
import type { TaintStore } from '../../safety/taint.ts'
import { LONGEST_RUN_MS } from './limits.ts'
import type { ClaudeRun, ClaudeTarget } from './types.ts'

export type ClaudeGrant = {
  /** Exactly one login, because a stray key would win over it; none for a subscription. */
  env: Record<string, string>
  /** MCP servers by name, with their secrets. */
  servers: Record<string, unknown>
  /** The id of its token of Jarvis, if it needs one. */
  token?: string | undefined
}

/** Where an environment reaches Jarvis, and the PEM of the authority that it has to trust there. */
export type OwnUrl = { url: string; authority?: string | undefined }

export type ClaudeAccess = {
  /** `address`: where the environment reaches Jarvis. Throws `unauthorized` if there is no login. */
  grant(run: ClaudeRun, target: ClaudeTarget, address: string, owner?: NewKey['owner']): ClaudeGrant
  /** The stored secrets that runs of an environment know, to mask them. */
  secretsOf(target: ClaudeTarget): string[]
  /** Whether a subscription pays for the runs of an environment. */
  isSubscription(target: ClaudeTarget): boolean
  /** Ends the token of a run. Can be repeated. */
  revoke(run: ClaudeRun): void
}

type Options = {
  tokens: Pick<Keys, 'create' | 'revoke' | 'isGood'>
  taint: Pick<TaintStore, 'taint'>
  readSecret(name: string, target: ClaudeTarget): string | undefined
  /** Replaces `${NAME}` in a text. */
  fillSecrets(
    text: string,
    from: { read(name: string): string | undefined; address: string },
  ): string
  /** Whether the relay has a key. */
  canRelay(): boolean
}

/** Names in the secret store: a token of `claude setup-token`, and a key of the API. */
const SETUP_TOKEN = 'claude-token'
export const API_KEY = 'claude-key'

export const createAccess = (options: Options): ClaudeAccess => {
  const { tokens, taint, readSecret, fillSecrets } = options

  const storedLogin = (target: ClaudeTarget): Record<string, string> | undefined => {
    const token = readSecret(SETUP_TOKEN, target)
    if (token) return { CLAUDE_CODE_OAUTH_TOKEN: token }
    const key = readSecret(API_KEY, target)
    return key ? { ANTHROPIC_API_KEY: key } : undefined
  }
  const requireLogin = (target: ClaudeTarget): Record<string, string> => {
    const { auth } = target.settings
    if (auth === 'login' || (auth === 'relay' && options.canRelay())) return {}
    const stored = auth === 'env' && storedLogin(target)
    if (stored) return stored
    throw new AppError(
      'unauthorized',
      `${agentOf(target.settings).name} has no login in ${target.name}.`,
      {
        next: WITHOUT_LOGIN[auth],
      },
    )
  }
  /** Value by value, because a secret may contain quotes. */
  const fillServers = ({ settings }: ClaudeTarget, from: Parameters<typeof fillSecrets>[1]) =>
    JSON.parse(JSON.stringify(settings.mcp), (_, value) =>
      typeof value === 'string' ? fillSecrets(value, from) : value,
    ) as Record<string, unknown>
  const createToken = (
    run: ClaudeRun,
    { name, settings }: ClaudeTarget,
    owner: NewKey['owner'],
  ) => {
    const family = runFamilyOf(name)
    taint.taint(family, `the files of ${name}`)
    return tokens.create({
      name: `${agentOf(settings).name}, run ${run.id}`,
      scope: settings.jarvis === 'operate' ? 'operate' : 'view',
      by: 'Jarvis',
      byKind: 'jarvis',
      family,
      owner,
      expiresAt: run.startedAt + LONGEST_RUN_MS,
    })
  }

  return {
    grant(run, target, address, owner) {
      const env = requireLogin(target)
      const servers = fillServers(target, { address, read: (name) => readSecret(name, target) })
      const { isRelayed } = run.options
      const usesMcp = target.settings.jarvis !== 'none'
      if (!isRelayed && !usesMcp) return { env, servers }
      const { key, secret } = createToken(run, target, owner)
      const headers = { Authorization: `Bearer ${secret}` }
      const jarvis = { type: 'http', url: address + paths.mcp(), headers }
      const relay = {
        ANTHROPIC_BASE_URL: address + paths.claudeRelay(),
        ANTHROPIC_AUTH_TOKEN: secret,
      }
      return {
        token: key.id,
        env: isRelayed ? relay : env,
        servers: usesMcp ? { ...servers, jarvis } : servers,
      }
    },
    secretsOf(target) {
      const found = target.settings.auth === 'env' ? Object.values(storedLogin(target) ?? {}) : []
      const read = (name: string) => {
        found.push(readSecret(name, target) ?? '')
        return ''
      }
      fillServers(target, { address: '', read })
      return found
    },
    isSubscription: (target) =>
      target.settings.auth === 'login' ||
      (target.settings.auth === 'env' && Boolean(readSecret(SETUP_TOKEN, target))),
    revoke({ token }) {
      if (token && tokens.isGood(token)) tokens.revoke(token, 'Jarvis', 'jarvis')
    },
  }
}

const WITHOUT_LOGIN = {
  none: 'Set claude.auth to relay, env or login in its file.',
  env: `Store ${SETUP_TOKEN} or ${API_KEY} in Settings, Server, Secrets.`,
  relay: `Store ${API_KEY} in Settings, Server, Secrets.`,
}
