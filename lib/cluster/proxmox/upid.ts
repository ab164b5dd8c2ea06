/**
 * Parses task ids: `UPID:node:pid:pstart:starttime:type:id:user@realm[!token]:`, with the three
 * numbers in hex. A task can only be read through the node in its id.
 */
import { AppError } from '../../base/errors.ts'
import type { Upid } from './types.ts'

export type UpidParts = {
  node: string
  pid: number
  /** Seconds since 1970. */
  starttime: number
  type: string
  /** Vmid, storage, or empty. */
  id: string
  user: string
  /** Name of the token without its user. */
  token?: string | undefined
}

// pstart has 9 digits on hosts with a long uptime (pve-common UPID.pm).
const shape =
  /^UPID:([A-Za-z0-9][A-Za-z0-9.-]*):([0-9A-Fa-f]{8}):([0-9A-Fa-f]{8,9}):([0-9A-Fa-f]{8}):([^:\s]+):([^:\s]*):([^:\s]+):$/

export const isUpid = (value: unknown): value is Upid =>
  typeof value === 'string' && shape.test(value)

/** Throws `invalid` if it is not a UPID. */
export const parseUpid = (upid: Upid): UpidParts => {
  const found = shape.exec(upid)
  if (!found) throw new AppError('invalid', 'This is not a Proxmox task id (UPID:…).')
  const [, node, pid, , start, type, id, owner] = found as unknown as string[]
  const [user, token] = owner!.split('!')
  return {
    node: node!,
    pid: Number.parseInt(pid!, 16),
    starttime: Number.parseInt(start!, 16),
    type: type!,
    // Some ids contain escapes such as `\x3a` for a colon; they are shown as sent.
    id: id!,
    user: user!,
    token,
  }
}
