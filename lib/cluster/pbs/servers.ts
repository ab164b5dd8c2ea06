/** Polls the configured backup servers, each on its own timer, and starts tasks on them. */
import type { Clock } from '../../base/clock.ts'
import type { BackupServerConfig } from '../../base/config/backup-servers.ts'
import { AppError, toAppError } from '../../base/errors.ts'
import { harmless, nameOf } from '../../base/sanitize.ts'
import { formatPlace } from '../proxmox/tls.ts'
import { createPbs, type Pbs, tokenHeader } from './client.ts'
import { createPoll } from './poll.ts'
import type { BackupServerState } from './types.ts'

export type BackupServer = {
  state(): BackupServerState
  /** Polls now; never rejects. */
  refresh(): Promise<BackupServerState>
  pbs: Pbs
}

export type BackupServers = {
  list(): BackupServerState[]
  /** Throws `not-found`. */
  find(name: string): BackupServer
  start(): void
  close(): void
}

type Options = { clock: Clock; everyMs: number; onPolled(): void }

const watch = (config: BackupServerConfig, { clock, everyMs, onPolled }: Options) => {
  const { name, place, token, sleeps, fingerprint } = config
  const pbs = createPbs(config, tokenHeader(token), clock)
  const poll = createPoll({ pbs, clock, sleeps })
  const fixed = { name, address: formatPlace(place), tokenId: token.id, sleeps, fingerprint }
  let state: BackupServerState = { ...fixed, condition: 'unread' }
  let queue = Promise.resolve(state)
  let cancel: (() => void) | undefined
  let isClosed = false

  const awakeNow = (): BackupServerState['awake'] => ({
    since: state.awake?.since ?? clock.now(),
    until: clock.now(),
  })

  const pollOnce = async (): Promise<BackupServerState> => {
    if (isClosed) return state
    try {
      state = { ...fixed, condition: 'online', reading: await poll(), awake: awakeNow() }
    } catch (thrown) {
      const { kind, message, next } = toAppError(thrown)
      const isSilent = kind === 'unreachable'
      const condition = sleeps && isSilent ? 'asleep' : 'failing'
      const awake = isSilent ? undefined : awakeNow()
      state = { ...state, condition, awake, failure: { kind, text: harmless(message, 400), next } }
    }
    if (!isClosed) onPolled()
    return state
  }
  /** A poll that is under way may have read its jobs before the change, so a new one follows it. */
  const refresh = (): Promise<BackupServerState> => {
    queue = queue.then(pollOnce, pollOnce)
    return queue
  }
  const start = (): void =>
    void refresh().then(() => {
      if (!isClosed) cancel = clock.after(everyMs, start)
    })
  const close = (): void => {
    isClosed = true
    cancel?.()
    pbs.close()
  }
  return { state: () => state, refresh, pbs, start, close }
}

export const createBackupServers = (
  configs: readonly BackupServerConfig[],
  options: Options,
): BackupServers => {
  const servers = new Map(configs.map((config) => [config.name, watch(config, options)]))
  return {
    list: () => [...servers.values()].map((server) => server.state()),
    find(name) {
      const found = servers.get(name.toLowerCase())
      if (found) return found
      throw new AppError('not-found', `There is no backup server ${nameOf(name)}.`, {
        next: `Backup servers: ${[...servers.keys()].join(', ') || 'none'}.`,
      })
    },
    start() {
      for (const server of servers.values()) server.start()
    },
    close() {
      for (const server of servers.values()) server.close()
    },
  }
}
