/** How Claude Code in an environment logs in, and whether that works. */
import { days } from '../../lib/base/clock.ts'
import { count } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { LoginStatus } from '../../lib/workspaces/agents/login.ts'
import type { ClaudeTarget } from '../../lib/workspaces/agents/types.ts'

export type ClaudeLoginView = Pick<ClaudeTarget, 'name' | 'settings'> & {
  login: LoginStatus | undefined
}

const WITHOUT_SUBSCRIPTION = {
  relay: 'API key, relayed by Jarvis',
  env: 'Stored key or token',
  none: 'No login: set claude.auth in its file',
}

export const loginLine = (
  { name, settings: { auth }, login }: ClaudeLoginView,
  now: number,
): { text: string; href: string; isFine: boolean } => {
  if (auth !== 'login') {
    const href = paths.claude({ environment: name })
    return { text: WITHOUT_SUBSCRIPTION[auth], href, isFine: auth !== 'none' }
  }
  const href = paths.claudeLogin(name)
  const line = (isFine: boolean, text: string) => ({ text: `Subscription, ${text}`, href, isFine })
  const left = (login?.expiresAt ?? Number.POSITIVE_INFINITY) - now
  if (!login) return line(false, 'not checked yet')
  if (!login.isLoggedIn || left <= 0) return line(false, 'not logged in')
  if (left > days(7)) return line(true, 'logged in')
  return line(false, `expires within ${count(Math.ceil(left / days(1)), 'day')}`)
}
