/** Finds the storages whose backup server is off by design (`sleeps: true`). */
import { hostOf } from '../../base/address.ts'
import { minutes } from '../../base/clock.ts'
import type { BackupServerState } from '../pbs/types.ts'
import type { StorageConfig } from '../proxmox/storage.ts'
import type { PollReadings } from './readings.ts'

/** Proxmox and Jarvis learn at different times that a server has gone off or come up. */
const SETTLE_MS = minutes(2)

const digitsOf = (fingerprint: string): string => fingerprint.replaceAll(':', '').toLowerCase()

/** Proxmox may know the server under another name or address, but it sees the same certificate. */
const holds = ({ address, fingerprint }: BackupServerState, config: StorageConfig): boolean =>
  hostOf(address).toLowerCase() === hostOf(config.server ?? '').toLowerCase() ||
  (fingerprint !== undefined && digitsOf(fingerprint) === digitsOf(config.fingerprint ?? ''))

type Scene = {
  servers: readonly BackupServerState[]
  configs: readonly StorageConfig[]
  storage: PollReadings['storage']
  now: number
}

/** Returns their names. A storage that stays inactive while its server answers is broken instead. */
export const createSleepWatch = (): ((scene: Scene) => Set<string>) => {
  const inactiveSince = new Map<string, number>()
  return ({ servers, configs, storage, now }) => {
    const asleep = new Set<string>()
    for (const config of configs) {
      const server = servers.find((one) => config.type === 'pbs' && holds(one, config))
      if (!server?.sleeps) continue
      const name = config.storage
      const rows = [...(storage.value?.values() ?? [])].flat()
      if (rows.some((row) => row.storage === name && row.active)) {
        inactiveSince.delete(name)
        continue
      }
      const since = inactiveSince.get(name) ?? now
      inactiveSince.set(name, since)
      const { awake } = server
      if (!awake || awake.until - Math.max(awake.since, since) < SETTLE_MS) asleep.add(name)
    }
    return asleep
  }
}
