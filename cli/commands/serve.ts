/** `jarvis serve`: starts the server, prints its address and stops it at a signal. */

import { hostname } from 'node:os'
import type { Jarvis } from '../../jarvis.ts'
import { type Config, loadConfig } from '../../lib/base/config/config.ts'
import { isUnattended, keepLastValid, loadOrLastValid } from '../../lib/base/config/last-valid.ts'
import { isPackage, placesOf } from '../../lib/base/config/locate.ts'
import { createLog, type Log } from '../../lib/base/log.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Command } from '../command.ts'
import { exit, type Io } from '../io.ts'
import { keepHeapSmall } from '../small-heap.ts'

/**
 * Time to flush pending writes. systemd and Docker wait longer (10 s and more) before they kill.
 */
const STOP_WITHIN_MS = 2500

export const command: Command = {
  usage: ['[--watch]'],
  options: {
    watch: { type: 'boolean', help: 'restart when a source file changes (for development)' },
  },
  words: 0,
  notes: 'SIGTERM or SIGINT stops the server within 3 s; a second signal ends it at once.',
  async run(args, io) {
    if (args.values.watch) {
      const { serveAndWatch } = await import('../watch.ts')
      return serveAndWatch(args.values.json ? ['--json'] : [], io)
    }
    const config = isUnattended(io.env) ? loadOrLastValid(io) : loadConfig(io)
    const log = createLog(io.clock, {
      write: io.err,
      least: io.env.JARVIS_DEBUG ? 'debug' : 'info',
    })
    if (config.fallback)
      log.error(`serve: ${config.fallback.reason} Jarvis runs with its last valid configuration.`)
    if (isUnattended(io.env)) keepLastValid(config, log)
    const reload = (): Config => {
      const fresh = loadConfig(io)
      if (isUnattended(io.env)) keepLastValid(fresh, log)
      return fresh
    }
    if (isPackage(io.root))
      log.info('serve: files', { data: config.data, config: placesOf(io).config })
    const stopped = listenForStop(io)
    keepHeapSmall()
    const { startJarvis } = await import('../../jarvis.ts')
    const { version, clock } = io
    const start = startJarvis({ config, log, version, clock, reload, onFatal: stopped.fatal })
    const jarvis = await Promise.race([start, stopped.again])
    if (!jarvis) return exit.failure
    const shown = config.isContainer ? translateForHost(jarvis, config) : jarvis
    io.out(args.values.json ? JSON.stringify(readyOf(shown)) : readyLine(shown, config.mode))
    const why = await stopped.asked
    return close(jarvis, why, stopped.again, io, log)
  },
}

type StopReason = { signal: string } | { fatal: unknown }

/** Listens for signals from the start, so that one during start-up is not lost. */
export const listenForStop = (io: Pick<Io, 'onSignal'>) => {
  let count = 0
  let fatal: (error: unknown) => void = () => {}
  let repeat: () => void = () => {}
  const again = new Promise<undefined>((done) => (repeat = () => done(undefined)))
  const requested = new Promise<StopReason>((done) => {
    fatal = (error) => done({ fatal: error })
    io.onSignal((signal) => {
      count += 1
      if (count === 1) done({ signal })
      else repeat()
    })
  })
  return { asked: requested, again, fatal }
}

/**
 * Stops the server; gives up after `STOP_WITHIN_MS` or at a second signal. Returns the exit code.
 */
export const close = async (
  jarvis: Pick<Jarvis, 'stop'>,
  reason: StopReason,
  again: Promise<undefined>,
  io: Pick<Io, 'clock'>,
  log: Log,
): Promise<number> => {
  const code = 'fatal' in reason ? exit.failure : exit.ok
  if ('signal' in reason) log.info('serve: stopping', { signal: reason.signal })
  else log.error('serve: fatal error, stopping', { reason: String(reason.fatal) })
  let cancel = () => {}
  const timeout = new Promise<'late'>((done) => {
    cancel = io.clock.after(STOP_WITHIN_MS, () => done('late'))
  })
  const end = await Promise.race([
    jarvis.stop().then(() => 'stopped' as const),
    timeout,
    again.then(() => 'impatient' as const),
  ])
  cancel()
  if (end === 'late') log.warn('serve: not everything stopped in time, exiting anyway')
  return end === 'impatient' ? exit.failure : code
}

type Addresses = Pick<
  Jarvis,
  'url' | 'networkUrl' | 'fingerprint' | 'welcomeCode' | 'viewToken'
> & {
  notes?: string[]
}

/** Nobody else knows the host name of a container, and it cannot see the address of its host. */
const translateForHost = (jarvis: Addresses, { server, mode, data }: Config): Addresses => {
  const url = new URL(server.url ?? jarvis.url)
  if (!server.url && url.hostname === hostname().toLowerCase()) url.hostname = 'localhost'
  const notes: string[] = []
  if (url.hostname === 'localhost')
    notes.push(
      'On another device, replace localhost with the IP address of the machine that runs this container.',
    )
  if (mode === 'setup' && jarvis.welcomeCode)
    notes.push(
      `This is a new installation. If you expected your old one, mount its volume at ${data}.`,
    )
  return { ...jarvis, url: url.origin, networkUrl: undefined, notes }
}

const readyOf = ({ url, welcomeCode, viewToken }: Addresses) => ({
  ready: true,
  url,
  welcome: welcomeCode ? url + paths.welcome(welcomeCode) : null,
  token: viewToken ?? null,
})

const states: Record<Config['mode'], string> = {
  real: '',
  lab: ' (demo mode, a simulated cluster)',
  setup: ' to be set up',
}

/** One link or command per line, so that each can be copied. `service install` reads these lines. */
export const readyLine = (jarvis: Addresses, mode: Config['mode']): string => {
  const { url, welcome, token } = readyOf(jarvis)
  const remote = readyOf({ ...jarvis, url: jarvis.networkUrl ?? url })
  return [
    `Jarvis is ready${states[mode]}: ${url}`,
    ...(welcome ? [`first visit: ${welcome}`] : []),
    ...(remote.url === url ? [] : [`from other devices: ${remote.welcome ?? remote.url}`]),
    ...(jarvis.fingerprint && remote.url.startsWith('https:')
      ? [
          `Your browser will warn that it does not know the certificate. Go on if its SHA-256 fingerprint is ${jarvis.fingerprint}, or the newer one that "jarvis doctor" shows after a visit at another address.`,
        ]
      : []),
    ...(token
      ? [`try: curl -H 'Authorization: Bearer ${token}' ${url}${paths.panel('guests')}`]
      : []),
    ...(jarvis.notes ?? []),
  ].join('\n  ')
}
