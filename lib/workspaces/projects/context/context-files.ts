/** The context files that the owner has configured. Only the tool `publish_context` writes them. */
import type { Config } from '../../../base/config/config.ts'
import type { Ssh } from '../../../cluster/ssh/ssh.ts'
import type { ProjectStore } from '../store.ts'
import {
  checkFile,
  checksumOf,
  FILE_STATES,
  type FileState,
  type RemoteFile,
  writeFile,
} from './remote-file.ts'
import { renderContext } from './render.ts'

export type CheckedFile = RemoteFile & {
  checksum: string
  state: FileState
  /** It is absent or outdated, and may be written. */
  isDue: boolean
  /** `pve:/root/CLAUDE.md is up to date.` */
  sentence: string
}

export type ContextFiles = {
  /** Renders every file and compares it with the one on its host. Changes nothing. */
  check(): Promise<CheckedFile[]>
  /** Writes a file unless somebody else has written there meanwhile, and reads it back. */
  write(file: RemoteFile, signal: AbortSignal): Promise<CheckedFile>
  /** What the last check or write found; empty after a restart. */
  lastSeen(): CheckedFile[]
}

type Options = {
  settings: Pick<Config['projects'], 'contextFiles' | 'placement'>
  projects: Pick<ProjectStore, 'list' | 'scans'>
  ssh: Pick<Ssh, 'exec' | 'hosts'>
}

export const createContextFiles = ({ settings, projects, ssh }: Options): ContextFiles => {
  const seen = new Map<string, CheckedFile>()
  const record = (file: RemoteFile, state: FileState): CheckedFile => {
    const isDue = state === 'absent' || state === 'outdated'
    const sentence = `${placeOf(file)} ${FILE_STATES[state]}.`
    const checked = { ...file, checksum: checksumOf(file), state, isDue, sentence }
    seen.set(placeOf(file), checked)
    return checked
  }
  /** The registry knows a host by its name, not by its aliases. */
  const nameOf = (given: string) =>
    ssh
      .hosts()
      .find(({ name, aliases }) =>
        [name, ...aliases].some((n) => n.toLowerCase() === given.toLowerCase()),
      )?.name ?? given

  /** Of two entries for the same file, the later one applies. */
  const renderAll = (): RemoteFile[] => {
    const registry = {
      projects: projects.list(),
      scans: projects.scans(),
      rules: settings.placement,
    }
    const files = settings.contextFiles.flatMap(({ hosts, path, text }) =>
      hosts
        .map(nameOf)
        .map((host) => ({ host, path, body: renderContext({ host, path, text }, registry) })),
    )
    return [...new Map(files.map((file) => [placeOf(file), file])).values()]
  }

  return {
    check: () =>
      Promise.all(renderAll().map(async (file) => record(file, await checkFile(ssh, file)))),
    write: async (file, signal) => record(file, await writeFile(ssh, file, signal)),
    lastSeen: () => [...seen.values()].sort((a, b) => a.sentence.localeCompare(b.sentence)),
  }
}

const placeOf = ({ host, path }: RemoteFile) => `${host}:${path}`
