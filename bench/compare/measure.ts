/** One run: all products side by side through warm-up, no viewer, one viewer and faults. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { request } from 'playwright-core'
import { createCleanup, type OnStop } from '../../lib/base/cleanup.ts'
import { messageOf } from '../../lib/base/errors.ts'
import { silentLog } from '../../lib/base/log.ts'
import { openWholeChromium } from '../../test/browser/browser.ts'
import { DESK } from '../browser.ts'
import { bareEnv, moment, pause } from '../frame.ts'
import { killOnStop, openProxy, openWebhook, startCluster, usageOf } from './meters.ts'
import type { FULL } from './options.ts'
import { call, eventually, PATIENCE_MS, type Program } from './programs.ts'
import { type Figures, judgeAlerts, type Run } from './report.ts'

/** A single reading of RSS depends on when garbage was last collected. */
const IDLE_SAMPLES = 24

type Setting = { guests: number; windows: typeof FULL; folder: string; say(text: string): void }

const prepare = async (program: Program, network: number, setting: Setting, onStop: OnStop) => {
  const { cluster, order } = await startCluster(setting.guests, network, onStop)
  const cwd = mkdtempSync(join(setting.folder, `${program.name}-`))
  onStop(() => rmSync(cwd, { recursive: true, force: true }))
  return { program, cluster, order, cwd, ...program.install(cwd, cluster) }
}

const start = async (prepared: Awaited<ReturnType<typeof prepare>>, onStop: OnStop) => {
  const { program, cluster, order, cwd, command, env } = prepared
  const webhook = await openWebhook(onStop)
  const api = await request.newContext({
    baseURL: program.url,
    ignoreHTTPSErrors: true,
    extraHTTPHeaders: { origin: program.url },
    timeout: PATIENCE_MS,
  })
  onStop(() => api.dispose())
  const child = spawn(command[0]!, command.slice(1), {
    cwd,
    env: { ...bareEnv(), HOME: cwd, ...env },
    detached: true,
  })
  killOnStop(child, onStop)
  await once(child, 'spawn')
  let output = ''
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk) => {
      output = (output + chunk).slice(-20_000)
    })
  const demandAlive = () => {
    if (child.exitCode !== null || child.signalCode !== null)
      throw new Error(`It has ended. Its last output:\n${output.slice(-2000)}`)
  }
  const until = moment() + PATIENCE_MS
  while (!(await api.head('/').then(Boolean, () => false))) {
    demandAlive()
    if (moment() > until) throw new Error(`No answer. Its last output:\n${output.slice(-2000)}`)
    await pause(200)
  }
  // Jarvis prints its set-up code after it has begun to listen.
  await pause(500)
  const version = await program.connect({
    api,
    cluster,
    webhook: webhook.url,
    output: () => output,
  })
  const sample = async () => {
    demandAlive()
    return { at: moment(), ...usageOf(child.pid!), ...(await order('count')) }
  }
  return { program, cluster, order, webhook, api, version, sample }
}

type Product = Awaited<ReturnType<typeof start>>

/** A Chromium of its own with an empty cache, so that its processes work for one product only. */
const openViewer = async ({ program, api, cluster }: Product, onStop: OnStop) => {
  const proxy = await openProxy(program.url, onStop)
  const browser = await openWholeChromium()
  onStop(() => browser.close())
  const storageState = await api.storageState()
  const page = await browser.newPage({ ...DESK, ignoreHTTPSErrors: true, storageState })
  page.setDefaultTimeout(PATIENCE_MS)
  await program.open(page, proxy.origin, cluster)
  const firstPage = proxy.bytes()
  const session = await browser.newBrowserCDPSession()
  const { processInfo } = await session.send('SystemInfo.getProcessInfo')
  const pid = processInfo.find(({ type }) => type === 'browser')!.id
  const sample = () => ({ at: moment(), cpu: usageOf(pid).cpu, bytes: proxy.bytes() })
  return { firstPage, sample, close: () => browser.close() }
}

const demandAllGuests = async ({ program, api, cluster }: Product) => {
  const shown = new Set(await program.guests(api))
  const missing = cluster.guests.filter(({ name }) => !shown.has(name))
  if (missing.length > 0)
    throw new Error(`It does not show ${missing.length} guests, such as ${missing[0]!.name}.`)
}

/** Returns the moment of the faults. The owner shuts down through the API, like Proxmox's page. */
const causeFaults = async ({ cluster, order, api }: Product): Promise<number> => {
  const { nodes, token, shutDown } = cluster
  const guest = `https://${nodes[0]!.address}/api2/json/nodes/${shutDown.node}/lxc/${shutDown.vmid}`
  await call(api, `${guest}/status/shutdown`, {
    method: 'POST',
    headers: { authorization: `PVEAPIToken=${token.id}=${token.secret}` },
  })
  await order('fail')
  return moment()
}

const perMinute = <K extends string>(
  key: K,
  from: Record<K | 'at', number>,
  to: Record<K | 'at', number>,
) => ((to[key] - from[key]) * 60_000) / (to.at - from.at)

/** Throws if a product fails, ends or lacks a guest, because the others then ran under less load. */
export const measureTogether = async (programs: Program[], setting: Setting): Promise<Run> => {
  const { guests, windows, say } = setting
  const cleanup = createCleanup(silentLog)
  /** Waits for all, so that nothing is still starting when the clean-up runs. */
  const each = async <T, R>(list: T[], work: (one: T, index: number) => Promise<R>) =>
    (await Promise.allSettled(list.map(work))).map((result, i) => {
      if (result.status === 'fulfilled') return result.value
      throw new Error(`${programs[i]!.name}: ${messageOf(result.reason)}`)
    })
  const wait = (what: string, seconds: number) => {
    say(`${what}, ${Math.round(seconds)} s`)
    return pause(seconds * 1000)
  }
  try {
    say('starting')
    const prepared = await each(programs, (one, i) => prepare(one, i + 1, setting, cleanup.add))
    const products = await each(prepared, (one) => start(one, cleanup.add))
    const sample = () => each(products, (product) => product.sample())

    await wait('warm-up', windows.warmUp)
    const warm = await sample()
    say(`no viewer, ${windows.idle} s`)
    const idleSamples: (typeof warm)[] = []
    for (let i = 0; i < IDLE_SAMPLES; i++) {
      await pause((windows.idle * 1000) / IDLE_SAMPLES)
      idleSamples.push(await sample())
    }
    const idle = idleSamples.at(-1)!

    await each(products, (product) => eventually(() => demandAllGuests(product), 5000))
    // One after the other: a page that loads slowly would count updates as its own bytes.
    let turn: Promise<unknown> = Promise.resolve()
    const viewers = await each(products, (product) => {
      const viewer = turn.then(() => {
        say(`${product.program.name} has all guests; opening its page`)
        return openViewer(product, cleanup.add)
      })
      turn = viewer
      return viewer
    })
    await pause(windows.settle * 1000)
    const [opened, pagesBefore] = [await sample(), viewers.map((viewer) => viewer.sample())]
    await wait('one viewer', windows.viewer)
    const [viewed, pagesAfter] = [await sample(), viewers.map((viewer) => viewer.sample())]
    // The browsers of the peers would take the processor from the servers, and delay alerts.
    await each(viewers, (viewer) => viewer.close())

    const faultsAt = await each(products, causeFaults)
    await wait('faults', windows.faults)
    // Pages that were slow to open push the end to the next whole cycle.
    const spent = (moment() - warm[0]!.at) / 1000
    const disk = windows.disk && Math.max(windows.disk, Math.ceil(spent / 300) * 300)
    if (disk > spent) await wait('disk writes', disk - spent)
    const end = await sample()

    const results = products.map(({ program, version, cluster, webhook }, i) => {
      const quiet = [warm[i]!, idle[i]!] as const
      const watched = [opened[i]!, viewed[i]!] as const
      const page = [pagesBefore[i]!, pagesAfter[i]!] as const
      const messages = webhook.received.map(({ at, body }) => ({
        seconds: (at - faultsAt[i]!) / 1000,
        alerts: program.alertsIn(body, cluster),
        body,
      }))
      const figures: Figures = {
        rss: warm[i]!.rss / 1e6,
        rssMean: idleSamples.reduce((sum, all) => sum + all[i]!.rss, 0) / IDLE_SAMPLES / 1e6,
        peak: viewed[i]!.peak / 1e6,
        cpuIdle: perMinute('cpu', ...quiet),
        cpuViewer: perMinute('cpu', ...watched),
        requestsIdle: perMinute('requests', ...quiet),
        requestsViewer: perMinute('requests', ...watched),
        unknownCalls: perMinute('unknownCalls', ...watched),
        trafficIdle: perMinute('bytes', ...quiet) / 1e6,
        trafficViewer: perMinute('bytes', ...watched) / 1e6,
        trafficWarmUp: warm[i]!.bytes / 1e6,
        disk: (perMinute('written', warm[i]!, end[i]!) * 60) / 1e6,
        firstPage: viewers[i]!.firstPage / 1000,
        updates: perMinute('bytes', ...page) / 1000,
        browserCpu: perMinute('cpu', ...page),
        ...judgeAlerts(messages, cluster, windows.faults),
      }
      return { name: program.name, version, figures, messages }
    })
    return { guests, limit: windows.faults, products: results }
  } finally {
    await cleanup.run()
  }
}
