/** Starts a write. If Proxmox returns a task (UPID), the outcome is the end of that task. */

import type { Method } from '../errors.ts'
import type { ProxmoxParams } from '../path.ts'
import type { CallOptions, Calls } from '../request.ts'
import type { Write, WriteOptions } from '../types.ts'
import { isUpid } from '../upid.ts'
import type { Tasks } from './tasks.ts'

export type StartWrite = (
  method: Exclude<Method, 'GET'>,
  path: string,
  params?: ProxmoxParams,
  options?: WriteOptions & Pick<CallOptions, 'node'>,
) => Promise<Write>

export const createWrites =
  (calls: Calls, tasks: Pick<Tasks, 'follow'>): StartWrite =>
  async (method, path, params = {}, { onLine, signal, role = 'operate', timeout, node } = {}) => {
    const { data } = await calls.page(method, path, params, { role, signal, timeout, node })
    if (!isUpid(data)) return { outcome: Promise.resolve({ result: 'ok' }) }
    // Read with the same token: it can always see its own tasks, while the audit token needs
    // Sys.Audit.
    return { upid: data, outcome: tasks.follow(data, { onLine, signal, role }) }
  }
