/** Reads the package logs of a guest and its node when an incident opens: over SSH, one at a time. */
import { type Clock, isWithin, minutes, seconds } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { keyOf, parseKey } from '../../base/keys.ts'
import type { Log } from '../../base/log.ts'
import { type Machine, nodeMachine, runOn } from '../machine.ts'
import type { Ssh } from '../ssh/ssh.ts'
import type { ClusterSnapshot } from '../state/types.ts'
import { dpkgScript, parseDpkg } from './dpkg-log.ts'
import type { PackageRun } from './types.ts'

type Options = {
  clock: Pick<Clock, 'now' | 'after'>
  log: Pick<Log, 'debug'>
  ssh: Pick<Ssh, 'exec'>
  snapshot(): Pick<ClusterSnapshot, 'guests' | 'nodes'>
  /** `runs` is undefined if the log could not be read. */
  onRead(object: string, runs: PackageRun[] | undefined): void
}

export type PackageReader = {
  readFor(object: string): void
  readNow(object: string): Promise<PackageRun[]>
  close(): void
}

const LIMIT_MS = seconds(10)
/** Incidents come in bursts, and each would read the log of the same node. */
const AGAIN_MS = minutes(1)
const MOST_WAITING = 50
/** A repair begins when its incident opens, and on a slow node it would have to wait for these readings. */
const HEAD_START_MS = seconds(5)

export const createPackageReader = (options: Options): PackageReader => {
  const { clock, log, ssh, snapshot, onRead } = options
  const waiting = new Set<string>()
  const readAt = new Map<string, number>()
  let isClosed = false
  let cancel: (() => void) | undefined

  const guestOf = (object: string) =>
    snapshot().guests.find(({ vmid }) => keyOf('guest', vmid) === object)
  const findMachine = (key: string): Machine => {
    const guest = guestOf(key)
    // A backup may have frozen the file systems of a locked guest.
    if (guest?.condition === 'running' && !guest.lock) return guest
    const node = snapshot().nodes.find(({ name }) => keyOf('node', name) === key)
    if (node?.reach === 'online' || node?.answersSsh) return nodeMachine(node.name)
    throw new Error('it is not running, or locked')
  }
  const read = async (object: string): Promise<PackageRun[] | undefined> => {
    try {
      const call = { script: dpkgScript(), timeoutMs: LIMIT_MS }
      const runs = parseDpkg((await runOn(ssh, findMachine(object), call)).stdout, clock.now())
      readAt.set(object, clock.now())
      return runs
    } catch (error) {
      log.debug('changes: a package log was not read', { object, reason: messageOf(error) })
      return undefined
    }
  }
  /** Also reaches what is added to the set meanwhile. */
  const readWaiting = async () => {
    for (const object of waiting) {
      const runs = await read(object)
      if (isClosed) return
      waiting.delete(object)
      onRead(object, runs)
    }
  }
  const enqueue = (object: string) => {
    for (const [key, at] of readAt) if (!isWithin(at, AGAIN_MS, clock.now())) readAt.delete(key)
    if (readAt.has(object) || waiting.has(object)) return
    if (waiting.size >= MOST_WAITING) return onRead(object, undefined)
    waiting.add(object)
    if (waiting.size === 1) cancel = clock.after(HEAD_START_MS, () => void readWaiting())
  }

  return {
    readFor(object) {
      const guest = guestOf(object)
      if (guest) enqueue(object)
      const node = guest?.node ?? nodeIn(object)
      if (node) enqueue(keyOf('node', node))
    },
    async readNow(object) {
      const runs = await read(object)
      if (!isClosed) onRead(object, runs)
      return runs ?? []
    },
    close() {
      isClosed = true
      cancel?.()
    },
  }
}

/** The node of `node/pve` and of `service/pve/pveproxy`. */
export const nodeIn = (object: string): string | undefined => {
  const { kind, ref } = parseKey(object)
  return kind === 'node' || kind === 'service' ? ref.split('/')[0] : undefined
}
