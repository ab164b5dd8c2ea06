/**
 * Follows the logs of running backups. Of a log, only the guest and the step are kept. The lines are
 * those of PVE/VZDump.pm (pve-manager), VZDump/QemuServer.pm (qemu-server) and VZDump/LXC.pm (pve-container).
 */
import type { Clock } from '../../base/clock.ts'
import { path } from './path.ts'
import type { CallOptions, Calls } from './request.ts'
import { logLines } from './tasks/tasks.ts'
import type { Upid, Vmid } from './types.ts'

/** The first that matches a line counts. A line that matches none leaves the step unchanged. */
const steps = {
  queue: /^trying to get global lock/,
  prepare: /^(?:got global lock|Starting Backup of VM )/,
  freeze: /^issuing guest-agent 'fs-freeze'/,
  thaw: /^issuing guest-agent 'fs-thaw'/,
  snapshot: /^create storage snapshot/,
  stop: /^(?:stopping virtual guest|suspending guest)/,
  copy: /^(?:creating .* archive |started backup task |starting \w+ sync | *\d+% \()/,
  finish:
    /^(?:Waiting for server to finish|archive file size|prune older|cleanup temporary|Finished Backup)/,
} as const

export type BackupStep = keyof typeof steps

export type RunningBackup = {
  upid: Upid
  guest?: Vmid | undefined
  step: BackupStep
  /** The storage that its job names as its target. */
  storage?: string | undefined
  /** Of a virtual machine: the bytes to copy. */
  total?: number | undefined
  /** A container with volumes beside its root disk. */
  hasMountPoints?: boolean | undefined
  /** Lines so far, and when Jarvis first saw the last of them (ms). */
  lines: number
  quietSince: number
  /** When the log was read (ms). */
  readAt: number
}

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB']

const afterLine = (backup: RunningBackup, line: string): RunningBackup => {
  const text = line.replace(/^INFO: /, '')
  const step = (Object.keys(steps) as BackupStep[]).find((name) => steps[name].test(text))
  const guest = /^Starting Backup of VM (\d+) /.exec(text)?.[1]
  const [, size, unit = ''] = /^ *\d+% \(.+? of ([\d.]+) (\w+)\)/.exec(text) ?? []
  const storage = /^starting new backup job: .* --storage (\S+)/.exec(text)?.[1]
  return {
    ...backup,
    storage: storage ?? backup.storage,
    ...(step && { step }),
    ...(guest && { guest: Number(guest), total: undefined, hasMountPoints: false }),
    ...(size && { total: Number(size) * 1024 ** UNITS.indexOf(unit) }),
    ...(text.startsWith('including mount point mp') && { hasMountPoints: true }),
  }
}

/** Returns a function that reads what the given tasks of a node have logged since its last call. */
export const createBackupProgress = (read: Calls['read'], clock: Pick<Clock, 'now'>) => {
  const known = new Map<string, RunningBackup[]>()
  return async (node: string, upids: Upid[], options?: CallOptions): Promise<RunningBackup[]> => {
    const running: RunningBackup[] = []
    for (const upid of upids) {
      const readAt = clock.now()
      const fresh: RunningBackup = { upid, step: 'prepare', lines: 0, quietSince: readAt, readAt }
      const before = known.get(node)?.find((backup) => backup.upid === upid) ?? fresh
      const from = { start: before.lines, limit: 0 }
      const added = logLines(await read(path`/nodes/${node}/tasks/${upid}/log`, from, options))
      const progress = added.length > 0 && { lines: added.at(-1)!.n, quietSince: readAt }
      running.push({ ...added.map(({ t }) => t).reduce(afterLine, before), ...progress, readAt })
    }
    known.set(node, running)
    return running
  }
}
