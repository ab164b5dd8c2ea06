/** Whether the server that systemd has just started works. */
import { type Clock, seconds, sleep } from '../../lib/base/clock.ts'
import { AppError, messageOf } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import { fetchOver } from '../socket.ts'
import { DATA, run } from './layout.ts'

/** A migration of a large database on a slow disk takes minutes; a crash is seen at once. */
const START_MS = seconds(600)
/** From its first answer until it has heard the cluster. */
const READY_MS = seconds(90)
const LOOK_EVERY_MS = 250

type Readiness = { reasons: { name: string; ok: boolean; text: string }[] }

const get = (path: string, accept: string, data = DATA): Promise<Response> =>
  fetchOver(data)(`http://localhost${path}`, {
    headers: { accept },
    signal: AbortSignal.timeout(seconds(30)),
  })

export const reasonsNow = async (data = DATA): Promise<Readiness['reasons']> =>
  ((await (await get(paths.ready(), 'application/json', data)).json()) as Partial<Readiness>)
    .reasons ?? []

/** The names of the checks of /readyz that pass; none if the server does not run. */
export const passingChecks = (): Promise<string[]> =>
  reasonsNow().then(
    (reasons) => reasons.filter(({ ok }) => ok).map(({ name }) => name),
    () => [],
  )

const property = (name: string): string =>
  run('systemctl', 'show', 'jarvis', '--value', `--property=${name}`)

/** What the process that systemd started last has printed. */
export const outputOfService = (invocation = property('InvocationID')): string => {
  run('journalctl', '--sync')
  return run('journalctl', '--quiet', '--output=cat', `_SYSTEMD_INVOCATION_ID=${invocation}`)
}

/**
 * Starts the service. Resolves when its pages answer, the checks `expected` pass, and it has then run for
 * `steadyMs`. Throws `failed` with the reason.
 */
export const startAndCheck = async (
  clock: Clock,
  { expected = [], steadyMs = 0 }: { expected?: readonly string[]; steadyMs?: number } = {},
): Promise<void> => {
  if (property('ActiveState') === 'failed') run('systemctl', 'reset-failed', 'jarvis')
  run('systemctl', 'restart', 'jarvis')
  const invocation = property('InvocationID')
  const requireAlive = () => {
    if (property('SubState') === 'running' && property('InvocationID') === invocation) return
    const lines = outputOfService(invocation).split('\n')
    const last = lines.findLast((line) => /^(jarvis|\w*Error)\b/.test(line)) ?? lines.at(-1)
    throw new AppError('failed', `The server has ended: ${last || 'it printed nothing'}`, {
      code: last?.includes('EADDRINUSE') ? 'port-in-use' : undefined,
    })
  }
  const within = async (ms: number, check: () => Promise<void>) => {
    for (const end = clock.monotonic() + ms; ; await sleep(clock, LOOK_EVERY_MS)) {
      requireAlive()
      try {
        return await check()
      } catch (error) {
        if (clock.monotonic() > end) throw new AppError('failed', messageOf(error))
      }
    }
  }

  await within(START_MS, async () => void (await get(paths.health(), 'text/plain')))
  for (const page of [paths.login(), '/']) {
    const { status } = await get(page, 'text/html')
    if (status >= 500) throw new AppError('failed', `The page ${page} answers ${status}.`)
  }
  await within(READY_MS, async () => {
    if (expected.length === 0) return
    const reasons = await reasonsNow()
    const failing = reasons.find(({ name, ok }) => !ok && expected.includes(name))
    if (failing) throw new Error(`It is not ready (${failing.name}: ${failing.text})`)
  })
  await sleep(clock, steadyMs)
  requireAlive()
}
