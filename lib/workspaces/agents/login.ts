/**
 * Logs an environment in at Anthropic with a subscription: the CLI prints a link, a person opens it
 * anywhere and brings back a code. No token ever passes through Jarvis.
 */
import { type Clock, days, minutes, seconds } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { AppError, messageOf } from '../../base/errors.ts'
import type { Log } from '../../base/log.ts'
import type { RunEnd } from '../../cluster/detach.ts'
import type { Ssh } from '../../cluster/ssh/ssh.ts'
import { createLoginHistory, type LoginEntry } from './login-history.ts'
import { createRunner, labelled } from './runner.ts'
import type { ClaudeTarget, ClaudeTargets } from './types.ts'

export type LoginStatus = {
  isLoggedIn: boolean
  /** End of the login in ms since 1970, if it has one. */
  expiresAt?: number | undefined
}

export type ClaudeLogin = {
  /** As the CLI believes; only a run proves it. Throws like `Ssh.exec`. */
  status(target: ClaudeTarget): Promise<LoginStatus>
  /** Returns the link to open. Throws `conflict` while another login goes on, and `failed`. */
  begin(target: ClaudeTarget, by: string): Promise<string>
  /** The link of a login that waits for its code. */
  pending(target: ClaudeTarget): string | undefined
  /** Throws `invalid` for a part of a code, `conflict` if none is awaited, and `failed`. */
  finish(target: ClaudeTarget, code: string, by: string): Promise<LoginStatus>
  cancel(target: ClaudeTarget, by: string): Promise<void>
  /** The newest first. */
  history(environment: string): LoginEntry[]
  /** What was read last, without asking the environment. */
  lastStatus(environment: string): LoginStatus | undefined
  /** Reads the status of all subscriptions, and warns once of each that ends within 7 days. */
  check(): Promise<void>
  close(): void
}

type Options = {
  ssh: Pick<Ssh, 'exec'>
  clock: Clock
  log: Log
  db: Db
  targets: ClaudeTargets
  isOff(environment: string): boolean
  onExpiry(environment: string, leftMs: number): void
}

/** How long a link waits for its code. */
const PENDING_MS = minutes(10)
const ANSWER_MS = seconds(60)
const WARN_MS = days(7)
const PROCESS = 'login'

export const createClaudeLogin = (options: Options): ClaudeLogin => {
  const { ssh, clock, log } = options
  const history = createLoginHistory(options.db, clock)
  const busy = new Set<string>()
  const runner = createRunner(ssh)
  const waiting = new Map<string, { link: string; stopTimer: () => void }>()
  const refOf = ({ host }: ClaudeTarget) => ({ host, name: PROCESS })

  /** Reads until `find` finds something, or until the process has ended. */
  const readUntil = async (target: ClaudeTarget, find: (text: string) => string | undefined) => {
    const until = clock.monotonic() + ANSWER_MS
    let text = ''
    for (let offset = 0; clock.monotonic() < until; ) {
      const { bytes, end } = await runner.read(refOf(target), offset)
      offset += bytes.length
      text += bytes.toString()
      const found = find(text)
      if (found !== undefined || end !== undefined) return { found, end }
    }
    return { found: undefined, end: undefined }
  }

  const forget = ({ name }: ClaudeTarget) => {
    waiting.get(name)?.stopTimer()
    waiting.delete(name)
  }
  const cancel = async (target: ClaudeTarget) => {
    forget(target)
    await runner.stop(refOf(target))
    await runner.remove(refOf(target))
  }
  const lastStatus = (name: string): LoginStatus | undefined => {
    const last = history.state(name)
    return (
      last && { isLoggedIn: last.event !== 'logged-out', expiresAt: last.expiresAt ?? undefined }
    )
  }
  /** Records what has changed, and in any case what a person has done. */
  const status = async ({ name, host }: ClaudeTarget, by?: string): Promise<LoginStatus> => {
    const command = 'PATH="$HOME/.local/bin:$PATH"; claude auth status --json'
    const { stdout, code } = await ssh.exec(host, labelled('status', command))
    if (code === null) throw new AppError('unreachable', `${name} does not answer.`)
    const [now, last] = [readStatus(stdout), lastStatus(name)]
    if (by || now.isLoggedIn !== last?.isLoggedIn || now.expiresAt !== last.expiresAt)
      history.add(name, now.isLoggedIn ? 'logged-in' : 'logged-out', by ?? 'Jarvis', now.expiresAt)
    return now
  }
  const warnOfExpiry = ({ name }: ClaudeTarget) => {
    const { event, expiresAt } = history.state(name) ?? {}
    if (event !== 'logged-in' || !expiresAt || expiresAt - clock.now() > WARN_MS) return
    options.onExpiry(name, expiresAt - clock.now())
    history.add(name, 'warned', 'Jarvis', expiresAt)
  }
  const alone = async <T>({ name }: ClaudeTarget, work: () => Promise<T>): Promise<T> => {
    if (busy.has(name)) throw anotherLogin(name)
    busy.add(name)
    return work().finally(() => busy.delete(name))
  }
  const whyFailed = async (target: ClaudeTarget, end: RunEnd | undefined, by: string) => {
    history.add(target.name, 'failed', by)
    const said = await runner.errors(refOf(target))
    await cancel(target)
    const last = said.split('\n').at(-1)
    return new AppError('failed', last || 'Claude Code did not answer.', {
      next: end === undefined ? 'Try again.' : 'Start over with a new link.',
    })
  }

  const begin = async (target: ClaudeTarget, by: string) => {
    if (waiting.has(target.name)) throw anotherLogin(target.name)
    await cancel(target)
    const args = ['claude', 'auth', 'login']
    await runner.start(refOf(target), { folder: '~', args, env: {}, input: '' })
    const { found: link, end } = await readUntil(target, findLink)
    if (!link) throw await whyFailed(target, end, by)
    const stopTimer = clock.after(PENDING_MS, () =>
      cancel(target).catch((error) =>
        log.warn('claude: a login was not ended', { reason: messageOf(error) }),
      ),
    )
    waiting.set(target.name, { link, stopTimer })
    history.add(target.name, 'begun', by)
    return link
  }
  const finish = async (target: ClaudeTarget, typed: string, by: string) => {
    const code = typed.trim()
    if (!/^[\w.~-]+#[\w.~-]+$/.test(code))
      throw new AppError('invalid', 'This is only a part of the code.', {
        next: 'Copy all of it: two parts with # between them.',
      })
    if (!waiting.has(target.name))
      throw new AppError('conflict', 'This login no longer waits for a code.', {
        next: 'Start over with a new link.',
      })
    await runner.send(refOf(target), `${code}\n`)
    const { end } = await readUntil(target, () => undefined)
    if (typeof end !== 'object' || end.code !== 0) throw await whyFailed(target, end, by)
    await cancel(target)
    return status(target, by)
  }

  return {
    status,
    lastStatus,
    history: history.list,
    pending: ({ name }) => waiting.get(name)?.link,
    begin: (target, by) => alone(target, () => begin(target, by)),
    finish: (target, code, by) => alone(target, () => finish(target, code, by)),
    async cancel(target, by) {
      await alone(target, () => cancel(target))
      history.add(target.name, 'cancelled', by)
    },
    async check() {
      for (const target of options.targets.list()) {
        if (target.settings.auth !== 'login') continue
        if (!options.isOff(target.name))
          await status(target).catch((error) =>
            log.info('claude: a login was not read', { reason: messageOf(error) }),
          )
        warnOfExpiry(target)
      }
    },
    close() {
      for (const { stopTimer } of waiting.values()) stopTimer()
    },
  }
}

const anotherLogin = (name: string) =>
  new AppError('conflict', `Another login of ${name} is in progress.`, {
    next: 'Finish or cancel it.',
  })

/** Only a link of Anthropic that shows the code on Anthropic's own page. */
export const findLink = (text: string): string | undefined =>
  text.match(/https:\/\/[^\s\x1b]+(?=\s)/g)?.find((link) => {
    if (!URL.canParse(link)) return false
    const { hostname, searchParams } = new URL(link)
    const back = searchParams.get('redirect_uri') ?? ''
    return isAnthropic(hostname) && URL.canParse(back) && isAnthropic(new URL(back).hostname)
  })

const isAnthropic = (host: string) =>
  /^(?:[a-z]+\.)?(?:claude\.(?:com|ai)|anthropic\.com)$/.test(host)

const readStatus = (text: string): LoginStatus => {
  try {
    const { loggedIn, loginExpiresAt } = JSON.parse(text) as Record<string, unknown>
    const at = typeof loginExpiresAt === 'string' ? Date.parse(loginExpiresAt) : loginExpiresAt
    return {
      isLoggedIn: loggedIn === true,
      expiresAt: typeof at === 'number' && Number.isFinite(at) ? at : undefined,
    }
  } catch {
    return { isLoggedIn: false }
  }
}

/** Undefined unless the login ends within 7 days. Throws `unauthorized` if there is none. */
export const loginWarning = (
  { isLoggedIn, expiresAt }: LoginStatus,
  { name }: ClaudeTarget,
  now: number,
): string | undefined => {
  if (!isLoggedIn)
    throw new AppError('unauthorized', `${name} is not logged in at Anthropic.`, {
      next: 'Log it in on /claude/login.',
    })
  if (expiresAt === undefined || expiresAt - now > WARN_MS) return undefined
  return 'Its login expires within a week: renew it on /claude/login.'
}
