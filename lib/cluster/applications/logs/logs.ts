/**
 * The live logs of applications. Only the request of a viewer starts a reading, and all viewers of a log share it. So
 * nothing is read while nobody watches, and a slow viewer holds no memory.
 */
import { setMaxListeners } from 'node:events'
import { type Clock, seconds } from '../../../base/clock.ts'
import { AppError, toAppError } from '../../../base/errors.ts'
import { isKeyOf, parseKey } from '../../../base/keys.ts'
import { refIn } from '../../../base/sites.ts'
import { paths } from '../../../base/urls.ts'
import { isOfProxmox } from '../../inside/node-units.ts'
import { OBSTACLES } from '../../inside/obstacles.ts'
import type { ServiceOwner } from '../../inside/types.ts'
import { type Machine, nodeMachine, runOn } from '../../machine.ts'
import { sshOfSite } from '../../sites/site-ssh.ts'
import type { Site, Sites } from '../../sites/types.ts'
import type { Ssh } from '../../ssh/ssh.ts'
import { findMachine, nameMachine } from '../../state/machines.ts'
import type { JudgedApplication } from '../types.ts'
import { parseReading } from './parse.ts'
import { buildReading, MOST_PARTS } from './script.ts'
import { createTail, type Tail } from './tail.ts'
import type { LogExcerpt, LogFilter } from './types.ts'

export type LogAnswer = LogExcerpt & {
  /** Why the last reading has failed. The entries from before it are still there. */
  failure: AppError | undefined
  /** The path of the page with the syslog of a guest that has no journal. */
  syslog: string | undefined
}

export type AppLogs = {
  /** Reads the log unless that was just done. Throws `busy` if too many logs are open. */
  read(application: JudgedApplication, filter: LogFilter): Promise<LogAnswer>
  /** Notes that somebody watches a log, and tells whether he has just begun. */
  join(application: JudgedApplication, viewer: string): boolean
  closing: AbortSignal
  close(): void
}

export type AppLogsOptions = { clock: Clock; sites: Sites; ssh: Ssh }

/** The agent of a VM writes three lines into its journal for each reading. */
const REST_MS = { lxc: seconds(1.5), node: seconds(1.5), qemu: seconds(4) }
const REST_AFTER_FAILURE_MS = seconds(5)
/** A log is forgotten this long after its last request. */
const KEEP_MS = seconds(60)
const MOST_OPEN = 20
const NO_PARTS = 'Jarvis knows no unit or container of this application, so it has no log to show.'

type Watch = {
  tail: Tail
  /** When each viewer last asked. These times and `dueAt` are monotonic. */
  viewers: Map<string, number>
  dueAt: number
  reading?: Promise<void> | undefined
  failure?: AppError | undefined
  cancelExpiry?: () => void
}

/** The units of Proxmox have tools of their own, as in `requireApplication`. */
const listParts = ({ services }: JudgedApplication, { kind }: Machine): ServiceOwner[] =>
  services
    .filter((one) => kind !== 'node' || one.kind !== 'unit' || !isOfProxmox(one.name))
    .slice(0, MOST_PARTS)

const findSyslog = ({ site, machine = '' }: JudgedApplication): string | undefined =>
  isKeyOf('guest', machine) ? paths.guestLog(refIn(site, parseKey(machine).ref)) : undefined

/** Throws `conflict` with what stands in the way. */
const reachMachine = (site: Site | undefined, key = ''): { ref: Machine; label: string } => {
  const machine = site && findMachine(site.cluster.snapshot(), key)
  if (!machine) throw new AppError('conflict', NO_PARTS)
  const label = nameMachine(machine)
  if (!site.hasSsh)
    throw new AppError('conflict', 'Jarvis needs SSH to read logs.', {
      next: 'Connect SSH at /settings/ssh.',
    })
  if (machine.condition !== 'running')
    throw new AppError('conflict', `The log can be read only while ${label} is running.`)
  if (machine.lock)
    throw new AppError('conflict', `The log cannot be read while ${label} is locked.`)
  const { kind, node, vmid } = machine
  return { ref: kind === 'node' ? nodeMachine(node) : { kind, node, vmid }, label }
}

export const createAppLogs = ({ clock, sites, ssh }: AppLogsOptions): AppLogs => {
  const watches = new Map<string, Watch>()
  const closing = new AbortController()
  // Each reading that is under way listens to it.
  setMaxListeners(0, closing.signal)

  const openWatch = ({ id, site, machine = '' }: JudgedApplication): Watch => {
    if (closing.signal.aborted) throw new AppError('busy', 'Jarvis is shutting down.')
    if (!watches.has(id) && watches.size >= MOST_OPEN)
      throw new AppError('busy', `Jarvis follows at most ${MOST_OPEN} logs at a time.`, {
        next: 'Close one of them, and wait a minute.',
      })
    const maskKnown = (line: string): string =>
      sites.find(site)?.changes.surveyor?.mask(machine, line) ?? line
    const watch: Watch = watches.get(id) ?? {
      tail: createTail(maskKnown),
      viewers: new Map(),
      dueAt: Number.NEGATIVE_INFINITY,
    }
    watches.set(id, watch)
    watch.cancelExpiry?.()
    watch.cancelExpiry = clock.after(KEEP_MS, () => watches.delete(id))
    return watch
  }

  /** Returns the least time until the next reading (ms). */
  const readInto = async (tail: Tail, application: JudgedApplication): Promise<number> => {
    const site = sites.find(application.site)
    const { ref, label } = reachMachine(site, application.machine)
    const parts = listParts(application, ref)
    const obstacle = site?.insides?.obstacleOf(application.machine!)
    const why = obstacle ? `, because ${OBSTACLES[obstacle]}` : ''
    if (parts.length === 0)
      throw new AppError(
        'conflict',
        obstacle ? `Jarvis cannot read logs in ${label}${why}.` : NO_PARTS,
      )
    const call = { ...buildReading(parts, tail.since()), signal: closing.signal }
    const { stdout } = await runOn(sshOfSite(ssh, application.site), ref, call)
    const reading = parseReading(stdout)
    if (!reading) throw new AppError('conflict', `${label} has not sent the log${why}.`)
    tail.add(parts, reading)
    return REST_MS[ref.kind]
  }

  const refresh = async (watch: Watch, application: JudgedApplication): Promise<void> => {
    const began = clock.monotonic()
    let restMs = REST_AFTER_FAILURE_MS
    try {
      restMs = await readInto(watch.tail, application)
      watch.failure = undefined
    } catch (thrown) {
      watch.failure = toAppError(thrown)
    }
    // A machine spends at most half of its time on a log.
    watch.dueAt = clock.monotonic() + Math.max(restMs, clock.monotonic() - began)
  }

  return {
    async read(application, filter) {
      const watch = openWatch(application)
      if (clock.monotonic() >= watch.dueAt)
        watch.reading ??= refresh(watch, application).finally(() => {
          watch.reading = undefined
        })
      await watch.reading
      const excerpt = watch.tail.select(filter)
      const cut = `The log shows only the first ${MOST_PARTS} parts.`
      const notes = [...excerpt.notes, ...(application.services.length > MOST_PARTS ? [cut] : [])]
      const syslog = excerpt.lacksJournal ? findSyslog(application) : undefined
      return { ...excerpt, notes, failure: watch.failure, syslog }
    },
    join(application, viewer) {
      const { viewers } = openWatch(application)
      for (const [one, at] of viewers) if (clock.monotonic() - at > KEEP_MS) viewers.delete(one)
      const isNew = !viewers.has(viewer)
      viewers.set(viewer, clock.monotonic())
      return isNew
    },
    closing: closing.signal,
    close() {
      closing.abort()
      for (const { cancelExpiry } of watches.values()) cancelExpiry?.()
      watches.clear()
    },
  }
}
