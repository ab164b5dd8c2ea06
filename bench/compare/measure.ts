/** Measures a program from outside, the same way for each: /proc, a counting proxy, a browser. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import type { Page } from 'playwright-core'
import type { OnStop } from '../../lib/base/cleanup.ts'
import { bareEnv, median, moment, type Options, pause } from '../frame.ts'
import type { Program } from './programs.ts'

const START_MS = 60_000
const TICK_MS = 10

/** CPU time and resident memory of a process and its descendants. */
const usageOf = (pid: number): { ms: number; mb: number } => {
  const read = (file: string) => readFileSync(`/proc/${pid}/${file}`, 'utf8')
  const ticks = read('stat').split(') ').at(-1)!.split(' ').slice(11, 15)
  const own = {
    ms: ticks.reduce((sum, count) => sum + Number(count) * TICK_MS, 0),
    mb: Number(/VmRSS:\s+(\d+)/.exec(read('status'))?.[1] ?? 0) / 1024,
  }
  return readdirSync(`/proc/${pid}/task`)
    .flatMap((thread) => read(`task/${thread}/children`).match(/\d+/g) ?? [])
    .map((child) => usageOf(Number(child)))
    .reduce((a, b) => ({ ms: a.ms + b.ms, mb: a.mb + b.mb }), own)
}

const openProxy = async (url: string, onStop: OnStop) => {
  const { protocol, hostname, port } = new URL(url)
  let bytes = 0
  const server = createServer({ noDelay: true }, (browser) => {
    const program = connect({ port: Number(port), host: hostname, noDelay: true })
    program.on('data', (chunk) => {
      bytes += chunk.length
    })
    pipeline(browser, program, browser, () => {})
  }).listen(0, hostname)
  await once(server, 'listening')
  onStop(() => void server.close())
  return {
    origin: `${protocol}//${hostname}:${(server.address() as AddressInfo).port}`,
    kb: () => bytes / 1000,
  }
}

/** Returns the process id once the program is connected to the cluster. */
const start = async (program: Program, page: Page, onStop: OnStop): Promise<number> => {
  const answers = () => page.request.get(program.url).then(Boolean, () => false)
  if (await answers()) throw new Error(`Stop the server on ${program.url} first.`)
  const cwd = mkdtempSync(join(tmpdir(), 'jarvis-bench-'))
  onStop(() => rmSync(cwd, { recursive: true, force: true }))
  const { command, env } = program.install(cwd)
  const child = spawn(command[0]!, command.slice(1), {
    cwd,
    env: { ...bareEnv(), HOME: cwd, ...env },
  })
  await once(child, 'spawn')
  const gone = once(child, 'exit')
  onStop(async () => {
    child.kill()
    await gone
  })
  let output = ''
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk) => {
      output += chunk
    })
  const until = moment() + START_MS
  while (!(await answers())) {
    if (child.exitCode !== null || moment() > until) throw new Error(`No answer: ${output}`)
    await pause(100)
  }
  await pause(500)
  await program.connect(page, output)
  return child.pid!
}

type Setting = Options & { page: Page; guestNames: RegExp; onStop: OnStop }

/** The figures of one program by their headings. */
export const measure = async (
  program: Program,
  { page, guestNames, quick, rounds, onStop }: Setting,
) => {
  const pid = await start(program, page, onStop)
  const proxy = await openProxy(program.url, onStop)
  const session = await page.context().newCDPSession(page)
  const visit = async () => {
    await page.goto('about:blank')
    await session.send('Network.clearBrowserCache')
    const [since, before] = [moment(), proxy.kb()]
    await program.open(page, proxy.origin)
    await page.getByText(guestNames).filter({ visible: true }).first().waitFor()
    return { ms: moment() - since, kb: proxy.kb() - before }
  }
  // The first visit waits for the first poll and is not counted.
  await visit()
  const visits = []
  for (let round = 0; round < rounds; round++) visits.push(await visit())
  const windowMs = quick ? 10_000 : 60_000
  await pause(windowMs / 4)
  const before = { ...usageOf(pid), kb: proxy.kb() }
  await pause(windowMs)
  const after = usageOf(pid)
  return {
    'CPU, % of a core': (100 * (after.ms - before.ms)) / windowMs,
    'RSS, MB': after.mb,
    'page, kB': median(visits.map(({ kb }) => kb)),
    'updates, kB/min': ((proxy.kb() - before.kb) * 60_000) / windowMs,
    'to the screen, ms': median(visits.map(({ ms }) => ms)),
  }
}
