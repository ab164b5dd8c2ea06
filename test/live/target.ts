/** The node under test, reached over SSH and its API without the Jarvis that is being tested. */
import { type Clock, minutes, seconds, sleep } from '../../lib/base/clock.ts'
import { type ClusterConfig, tokenFor } from '../../lib/base/config/cluster.ts'
import type { Config } from '../../lib/base/config/config.ts'
import type { Token } from '../../lib/base/config/connections.ts'
import type { Db } from '../../lib/base/db/db.ts'
import { AppError, toAppError } from '../../lib/base/errors.ts'
import { silentLog } from '../../lib/base/log.ts'
import { createProxmox } from '../../lib/cluster/proxmox/client.ts'
import type { ProxmoxParams } from '../../lib/cluster/proxmox/path.ts'
import { createIdentity } from '../../lib/cluster/ssh/identity.ts'
import { createSsh } from '../../lib/cluster/ssh/ssh.ts'

export type RealConfig = Config & { cluster: ClusterConfig }

export type Target = {
  node: string
  /** Runs a script as root and returns its output. Throws if one of its commands fails. */
  sh(script: string, options?: { node?: string; signal?: AbortSignal }): Promise<string>
  /** Whether a script succeeds. Throws if the node does not answer. */
  holds(script: string): Promise<boolean>
  /** Reads with the audit token of the configuration, or with that of the drill, which sees backups. */
  get<T>(path: string, params?: ProxmoxParams, as?: 'drill'): Promise<T>
  /** Writes with the token of the drill and waits for the task. Throws if that fails. */
  write(method: 'post' | 'put' | 'delete', path: string, params?: ProxmoxParams): Promise<void>
  useToken(token: Token): void
  close(): void
}

const COMMAND_MS = minutes(10)
const READ_TRIES = 5
const REQUEST_MS = seconds(60)

/** `db` holds the pinned host keys. */
export const openTarget = (config: RealConfig, node: string, db: Db, clock: Clock): Target => {
  const { cluster, ssh: settings } = config
  let own: Token | undefined
  const shared = { clock, log: silentLog }
  const identity = createIdentity(settings.identity)
  const ssh = createSsh({ ...shared, db, identity, hosts: () => settings.hosts })
  const api = createProxmox({
    ...shared,
    nodes: cluster.nodes,
    ca: cluster.ca,
    token: (role) => (role === 'audit' ? tokenFor(cluster, role) : own),
    timeouts: { read: REQUEST_MS, write: REQUEST_MS },
  })

  /** A busy node lets some requests time out. */
  const get = async <T>(path: string, params?: ProxmoxParams, as?: 'drill'): Promise<T> => {
    for (let tries = 1; ; tries++) {
      try {
        return await api.get<T>(path, params, { role: as ? 'operate' : 'audit' })
      } catch (error) {
        const { kind } = toAppError(error)
        if (tries === READ_TRIES || (kind !== 'timeout' && kind !== 'unreachable')) throw error
      }
      await sleep(clock, seconds(5))
    }
  }

  const awaitTask = async (upid: string): Promise<void> => {
    const path = `/nodes/${upid.split(':')[1]}/tasks/${encodeURIComponent(upid)}/status`
    for (const end = clock.now() + COMMAND_MS; clock.now() < end; await sleep(clock, 1000)) {
      const { exitstatus } = await get<{ exitstatus?: string }>(path)
      if (exitstatus === undefined) continue
      if (/^(?:OK|WARNINGS)/.test(exitstatus)) return
      throw new AppError('failed', `${upid.split(':')[5]} failed: ${exitstatus}`)
    }
    throw new AppError('timeout', `The task ${upid} did not end.`)
  }

  return {
    node,
    async sh(script, { node: host = node, signal } = {}) {
      const options = { timeoutMs: COMMAND_MS, ...(signal && { signal }) }
      const { code, stdout, stderr } = await ssh.exec(host, `set -e\n${script}`, options)
      if (code === 0) return stdout.trim()
      const said = (stderr.trim() || stdout.trim()).split('\n').at(-1)
      throw new AppError('failed', `"${script.split('\n')[0]}" failed on ${host}: ${said}`)
    },
    async holds(script) {
      const { code } = await ssh.exec(node, script, { timeoutMs: REQUEST_MS })
      if (code === null) throw new AppError('timeout', `${node} did not answer over SSH.`)
      return code === 0
    },
    get,
    async write(method, path, params) {
      const answer = await api[method]<unknown>(path, params)
      if (typeof answer === 'string' && answer.startsWith('UPID:')) await awaitTask(answer)
    },
    useToken(token) {
      own = token
    },
    close() {
      ssh.closeAll()
      api.close()
    },
  }
}
