/** What counts as a broken Docker container after an update. Times are seconds since the update. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes } from '../../../../lib/base/clock.ts'
import { readHealth } from '../../../../lib/jobs/judge/health.ts'
import { awaitVerdict } from '../../../../lib/jobs/judge/verdict.ts'
import { fakeClock } from '../../../support/clock.ts'

/** `check`: start period and interval in ns, and retries. */
type State = {
  status?: string
  restarts?: number
  policy?: string
  check?: string
  isRemoved?: boolean
}
type Options = { before?: State; holdsMs?: number; isEarlierRelease?: boolean }

const HEALTHY = { status: 'Up 2 days (healthy)' }
const STARTING = 'Up 9 seconds (health: starting)'
const ID = 'a'.repeat(64)

const answer = (state: State | undefined, isLook: boolean): string => {
  const {
    status = 'Up 2 days',
    restarts = 0,
    policy = 'always',
    check,
    isRemoved = false,
  } = state ?? {}
  if (!isLook) return `${ID} ${restarts} policy=${policy} ${isRemoved}${check ? ` ${check}` : ''}\n`
  return `== containers\n${state ? `${ID}|app|${status}|\n` : ''}ok\n== links\nok\n\n== end\n`
}

const judge = async (
  after: (second: number) => State | undefined,
  { before = {}, holdsMs, isEarlierRelease }: Options = {},
): Promise<string> => {
  const clock = fakeClock()
  const began = clock.now()
  let stateAt: typeof after = () => before
  const exec = async (_: string, words: string[]) => ({
    code: 0,
    stdout: answer(stateAt((clock.now() - began) / 1000), words.join().includes('# jarvis look')),
  })
  const proxmox = { guests: { status: async () => ({ status: 'running' }) } }
  const site = {
    clock,
    ssh: { exec },
    cluster: { guest() {} },
    checksOf: () => [],
    allChecks: () => [],
    proxmox,
  }
  const step = { signal: new AbortController().signal, report() {} }
  const ref = { vmid: 300, node: 'pve', kind: 'lxc' }
  const health = await readHealth(site, step, ref)
  if (isEarlierRelease) delete health.inspected
  stateAt = after
  const found = awaitVerdict(site, step, ref, health, { holdsMs })
  await clock.advance(minutes(31))
  const { text = 'works', doubt } = (await found) ?? {}
  return doubt ? `${text}. ${doubt}` : text
}

test('a container that ends is broken, unless it has no policy and has done its work', async () => {
  const ended = (code: number, policy: string) =>
    judge(() => ({ status: `Exited (${code}) 1 second ago`, policy }))
  assert.is(await ended(0, 'unless-stopped'), 'the container app does not run')
  assert.is(await ended(1, 'no'), 'the container app does not run')
  assert.is(await ended(0, 'no'), 'works')
})

test('a container that is gone is broken, unless it was started with --rm', async () => {
  assert.is(await judge(() => undefined), 'the container app is gone')
  assert.is(await judge(() => undefined, { before: { isRemoved: true } }), 'works')
})

test('a container that restarts is broken, even if every look finds it up', async () => {
  assert.match(await judge(() => ({ status: 'Restarting (0) 1 second ago' })), 'keeps restarting')
  assert.match(await judge((s) => ({ restarts: 1 + Math.floor(s / 40) })), 'keeps restarting')
})

test('earlier restarts do not count, nor those after which it stays up', async () => {
  assert.is(
    await judge((s) => (s < 10 ? { restarts: 7 } : undefined), { before: { restarts: 7 } }),
    'works',
  )
  assert.is(await judge(() => ({ restarts: 2 })), 'works')
})

test('a longer hold finds a container that crashes later', async () => {
  const crashes = (s: number): State => ({ restarts: Math.floor(s / 20) })
  assert.is(await judge(crashes), 'works')
  assert.match(await judge(crashes, { holdsMs: 30_000 }), 'keeps restarting')
})

test('a container is broken if it turns unhealthy, but not if it was before', async () => {
  const unhealthy = { status: 'Up 2 minutes (unhealthy)' }
  const turns = (s: number): State => (s < 90 ? { status: STARTING } : unhealthy)
  assert.is(await judge(turns, { before: HEALTHY }), 'the container app is unhealthy')
  assert.is(await judge(turns, { before: unhealthy }), 'works')
})

test('a start period is waited for; one beyond the limit leaves the result unknown', async () => {
  const slow = (period: number) => (s: number) =>
    s < period ? { status: STARTING, check: `${period * 1e9} 0 0` } : HEALTHY
  assert.is(await judge(slow(600), { before: HEALTHY }), 'works')
  assert.match(
    await judge(slow(3600), { before: HEALTHY }),
    'not healthy yet. It may still be starting.',
  )
})

test('what an earlier release has noted is still judged', async () => {
  const options = { isEarlierRelease: true }
  assert.is(await judge((s) => (s < 10 ? { restarts: 7 } : undefined), options), 'works')
  assert.match(await judge((s) => ({ restarts: Math.floor(s / 2) }), options), 'keeps restarting')
})

test.run()
