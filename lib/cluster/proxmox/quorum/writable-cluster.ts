/**
 * Proves that the cluster takes writes, right before a call that frees a disk. After the majority is
 * lost, `/cluster/status` reports quorum for another 7 s, and a deletion in that time destroys the disk
 * before it fails (measured on PVE 9.2.11).
 */
import { AppError, type AppErrorKind, toAppError } from '../../../base/errors.ts'
import { clean } from '../../../base/log.ts'
import { votes } from '../cluster.ts'
import { filled, row, text } from '../decode.ts'
import { path } from '../path.ts'
import type { Calls } from '../request.ts'
import { clusterStatus } from '../resources.ts'

/**
 * `node`: the node that will free the disk. Throws `unreachable` if a later try may work, and
 * `conflict` if it cannot, such as for a missing permission. Nothing was changed then.
 */
export type ProveWritable = (node: string) => Promise<void>

type Options = {
  /** Time limit for each node (ms). */
  witnessMs: number
}

export const createWriteProof = (calls: Calls, { witnessMs }: Options): ProveWritable => {
  /** Undefined if the node answers by itself and sees quorum. */
  const objectionOf = async (node: string, signal: AbortSignal): Promise<string | undefined> => {
    try {
      const status = await calls.read('/cluster/status', {}, { node, timeout: witnessMs, signal })
      return clusterStatus(status).cluster?.quorate ? undefined : `${clean(node)} sees no quorum`
    } catch {
      return `${clean(node)} does not answer`
    }
  }

  /**
   * Resolves as soon as the nodes that see quorum have more than half of the votes. All online nodes
   * together are enough too, because a QDevice may hold the missing vote.
   */
  const hearMajority = async (online: string[], signal: AbortSignal): Promise<void> => {
    const answers = online.map((node) => ({ node, objection: objectionOf(node, signal) }))
    const configured = calls
      .read('/cluster/config/nodes', {}, { signal })
      .then(votes, () => new Map<string, number>())
    const heard: string[] = []
    const majority = new Promise<string[]>((resolve) => {
      for (const { node, objection } of answers)
        void objection.then(async (objects) => {
          if (!objects) heard.push(node)
          if (isMajority(heard, await configured)) resolve([])
        })
    })
    const everybody = Promise.all(answers.map(({ objection }) => objection))
    const objections = (await Promise.race([majority, everybody])).filter(Boolean)
    if (objections.length > 0 && !isMajority(heard, await configured))
      throw unproven(objections.join(', and '))
  }

  /**
   * Writes the notes of the node again, without a change. They are in the same file system as the
   * configuration of its guests. The write comes last, so a slow witness does not let it age.
   */
  const rewriteNotes = async (node: string, online: string[], signal: AbortSignal) => {
    const config = path`/nodes/${node}/config`
    const refuse = (thrown: unknown): never => {
      throw unproven(`${clean(node)} does not accept a test write`, thrown)
    }
    const reading = calls.read(config, {}, { signal })
    await Promise.all([hearMajority(online, signal), reading.catch(() => undefined)])
    const { description, digest } = row(await reading.catch(refuse))
    // Proxmox adds a newline.
    const notes = text(description)?.replace(/\n$/, '')
    const change = notes ? { description: notes } : { delete: 'description' }
    await calls.page('PUT', config, { ...change, digest: filled(digest) }).catch(refuse)
  }

  return async (node) => {
    const status = await calls.read('/cluster/status').catch((thrown) => {
      throw unproven('its status cannot be read', thrown)
    })
    const { cluster, nodes } = clusterStatus(status)
    if (!cluster) return
    if (!cluster.quorate) throw unproven('it has no quorum')
    const online = nodes.filter((n) => n.online).map((n) => n.name)
    const ended = new AbortController()
    await rewriteNotes(node, online, ended.signal).finally(() => ended.abort())
  }
}

const isMajority = (nodes: string[], configured: Map<string, number>): boolean => {
  const total = [...configured.values()].reduce((sum, count) => sum + count, 0)
  const held = nodes.reduce((sum, node) => sum + (configured.get(node) ?? 0), 0)
  return held > total / 2
}

/** Waiting does not help against these. */
const LASTING: AppErrorKind[] = ['forbidden', 'unauthorized', 'untrusted', 'not-found']

const unproven = (reason: string, cause?: unknown): AppError => {
  const failure = cause === undefined ? undefined : toAppError(cause)
  const details = { rule: 'quorum', sent: 'no' }
  if (failure && LASTING.includes(failure.kind))
    return new AppError(
      'conflict',
      `Jarvis cannot prove that the cluster takes writes. ${failure.message} Nothing was changed.`,
      { ...(failure.next && { next: failure.next }), cause, details },
    )
  return new AppError(
    'unreachable',
    `The cluster may have lost its majority: ${reason}. Nothing was changed.`,
    { next: WAIT, cause, details },
  )
}

const WAIT =
  'Wait 10 seconds, check that the nodes are up and that this machine reaches them, and try again.'
