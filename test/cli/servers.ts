/** What commands connect to, in this process and over real sockets. */
import { createServer } from 'node:net'
import { startJarvis } from '../../jarvis.ts'
import { type Lab, type LabOptions, startLab } from '../../lab/lab.ts'
import { type Clock, systemClock } from '../../lib/base/clock.ts'
import { loadConfig } from '../../lib/base/config/config.ts'
import { silentLog } from '../../lib/base/log.ts'
import { CHEAP } from '../support/auth-site.ts'
import { until } from '../support/until.ts'
import { demoEnv, root, run } from './driver.ts'

/** It tells the true time, which the doctor compares with its own. */
const withoutDelays: Clock = {
  ...systemClock,
  after: (ms, work) => systemClock.after(ms / 100, work),
}

/** A cluster that does not take the seconds of Proxmox for a wrong password or a list of services. */
export const startPromptLab = (options: LabOptions = {}): Promise<Lab> =>
  startLab({ clock: withoutDelays, keepsConnections: true, ...options })

/** Runs `work` beside a server in demo mode on this data folder, which hashes passwords cheaply. */
export const besideDemo = async <T>(folder: string, work: (url: string) => Promise<T>) => {
  const base = loadConfig({ root, env: demoEnv(folder) })
  // The daily report would join whichever test runs at its hour.
  const config = { ...base, report: { ...base.report, at: 'off' } }
  const jarvis = await startJarvis({ config, log: silentLog, version: '0', passwordCost: CHEAP })
  try {
    return await work(jarvis.url)
  } finally {
    await jarvis.stop()
  }
}

/** Until its first poll, a server knows no guest. */
export const untilPolled = (env: Record<string, string>) =>
  until(async () => {
    const { out } = await run(['status', '--json'], { env })
    return JSON.parse(out).guests.total > 0
  }, 'the first poll')

/** `host:port` of a server that cuts off every connection. It does not keep the process alive. */
export const openDeadEnd = async () => {
  const server = createServer((socket) => socket.resetAndDestroy()).unref()
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  const { port } = server.address() as { port: number }
  return { address: `127.0.0.1:${port}`, close: () => void server.close() }
}

/** `host:port` of a server that has just been closed. */
export const closedAddress = async (): Promise<string> => {
  const { address, close } = await openDeadEnd()
  close()
  return address
}
