/** Single files from a backup on a Proxmox Backup Server (pve-storage, API2/Storage/FileRestore.pm). */
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { Agent, get } from 'node:https'
import type { Readable } from 'node:stream'
import type { Token } from '../../../base/config/connections.ts'
import { AppError, messageOf } from '../../../base/errors.ts'
import { clean } from '../../../base/log.ts'
import { authorization } from '../credentials.ts'
import { filled, flag, number, rows, sorted, text } from '../decode.ts'
import { errorOf } from '../errors.ts'
import type { Failover } from '../failover.ts'
import { encode, path } from '../path.ts'
import type { Calls } from '../request.ts'

/** It may read backups: `VM.Backup` and `Datastore.AllocateSpace`. */
const ROLE = 'operate'
/** Proxmox gives up a listing after 25 s. */
const LISTING_MS = 35_000
const SILENCE_MS = 120_000

/** `path`: base64, because names need not be UTF-8; `/` is the top. */
export type InBackup = { node: string; volid: string; path: string }

export type BackupFile = {
  path: string
  name: string
  kind: 'folder' | 'file' | 'other'
  /** Whether Proxmox can send it: not a whole disk of a VM, and no link or device. */
  canDownload: boolean
  size: number | undefined
  /** Milliseconds since 1970. */
  modified: number | undefined
}

export type FileRestore = {
  list(at: InBackup): Promise<BackupFile[]>
  /** A folder comes as zip. Destroy the stream to stop. */
  download(at: InBackup, signal: AbortSignal): Promise<Readable>
}

const baseOf = ({ node, volid }: InBackup): string =>
  path`/nodes/${node}/storage/${volid.split(':')[0]!}/file-restore`

export const createFileRestore = (
  calls: Calls,
  failover: Failover,
  token: () => Token | undefined,
): FileRestore => ({
  async list(at) {
    const params = { volume: at.volid, filepath: at.path }
    const listed = await calls.read(`${baseOf(at)}/list`, params, {
      role: ROLE,
      timeout: LISTING_MS,
    })
    const files = rows(listed).map((r): BackupFile => {
      const isFile = r.type === 'f' || r.type === 'h'
      const modified = (number(r.mtime) ?? Number.NaN) * 1000
      return {
        path: filled(r.filepath) ?? '',
        name: text(r.text) ?? '',
        kind: isFile ? 'file' : flag(r.leaf) ? 'other' : 'folder',
        canDownload: isFile || r.type === 'd',
        size: r.type === 'f' ? number(r.size) : undefined,
        modified: Math.abs(modified) < 2.5e14 ? modified : undefined,
      }
    })
    return sorted(
      files,
      (file) => Number(file.kind !== 'folder'),
      (file) => file.name,
    )
  },

  async download(at, signal) {
    const { place, host, line } = failover.current()
    const call = { method: 'GET', path: `${baseOf(at)}/download`, host, role: ROLE } as const
    // An agent of its own: long downloads would use up the connections for writes.
    const agent = Object.assign(new Agent(), { createConnection: line.agent.createConnection })
    const request = get({
      ...{ ...place, agent, signal, timeout: SILENCE_MS, headers: authorization(ROLE, token()) },
      path: `/api2/json${call.path}?${encode({ volume: at.volid, filepath: at.path })}`,
    })
    request.on('timeout', () => request.destroy(new Error('no data for two minutes')))
    const [response] = (await once(request, 'response').catch((error) => {
      throw new AppError(
        'unreachable',
        `${host} did not send the file: ${clean(messageOf(error))}.`,
      )
    })) as [IncomingMessage]
    // From here on, the response reports errors.
    request.on('error', () => {})
    if (response.statusCode === 200) return response
    response.destroy()
    const answer = { status: response.statusCode ?? 0, reason: response.statusMessage ?? '' }
    throw errorOf({ ...call, token: token() }, { ...answer, text: '', json: undefined })
  },
})
