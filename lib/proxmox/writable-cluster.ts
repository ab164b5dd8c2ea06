/**
 * Proves that the cluster takes writes, right before a call that frees a disk. After the majority is
 * lost, `/cluster/status` reports quorum for another 7 s, and a deletion in that time destroys the disk
 * before it fails (measured on PVE 9.2.11).
 */
import { AppError, toAppError } from '../base/errors.ts'
import { clean } from '../base/log.ts'
import { filled, row, text } from './decode.ts'
import { path } from './path.ts'
import type { Calls } from './request.ts'
import { clusterStatus } from './resources.ts'
import type { ClusterNode } from './types.ts'

/**
 * `node`: the node that will free the disk. Throws `conflict` with the reason and the next step;
 * then nothing was changed.
 */
export type ProveWritable = (node: string) => Promise<void>

/** Milliseconds. A write takes 0.1 to 1 s, and blocks while the nodes agree on a new membership. */
const WRITE_MS = 5000

/** A busy node, or Jarvis itself, can miss the time limit. A longer one would let the other answers age. */
const TRIES = 3

type Options = {
  /** Time limit for each node (ms). */
  witnessMs: number
}

export const createWriteProof = (calls: Calls, { witnessMs }: Options): ProveWritable => {
  /** Every online node must answer by itself and see quorum. */
  const hear = async ({ name }: ClusterNode, signal: AbortSignal) => {
    const options = { node: name, timeout: witnessMs, signal }
    const status = await calls
      .read('/cluster/status', {}, options)
      .then(clusterStatus, (thrown) => {
        throw unproven(`${clean(name)} does not answer within ${witnessMs / 1000} s`, thrown)
      })
    if (!status.cluster?.quorate) throw unproven(`${clean(name)} sees no quorum`)
  }

  /**
   * Writes the notes of the node again, without a change. They are in the same file system as the
   * configuration of its guests.
   */
  const rewriteNotes = async (node: string, signal: AbortSignal) => {
    const config = path`/nodes/${node}/config`
    const { description, digest } = row(await calls.read(config, {}, { signal }))
    // Proxmox adds a newline.
    const notes = text(description)?.replace(/\n$/, '')
    const change = notes ? { description: notes } : { delete: 'description' }
    await calls.page(
      'PUT',
      config,
      { ...change, digest: filled(digest) },
      { signal, timeout: WRITE_MS },
    )
  }

  const prove: ProveWritable = async (node) => {
    const { cluster, nodes } = clusterStatus(await calls.read('/cluster/status'))
    if (!cluster) return
    if (!cluster.quorate) throw unproven('the cluster has no quorum')
    const ended = new AbortController()
    const online = nodes.filter((n) => n.online)
    const writes = rewriteNotes(node, ended.signal).catch((thrown) => {
      throw unproven(`${clean(node)} does not accept a test write`, thrown)
    })
    try {
      await Promise.all([...online.map((n) => hear(n, ended.signal)), writes])
    } finally {
      ended.abort()
    }
  }

  return async (node) => {
    for (let left = TRIES - 1; ; left--)
      try {
        return await prove(node)
      } catch (thrown) {
        if (left === 0 || !isUnanswered(thrown)) throw thrown
      }
  }
}

const isUnanswered = (thrown: unknown): boolean => {
  const { cause } = toAppError(thrown)
  return cause instanceof AppError && (cause.kind === 'timeout' || cause.kind === 'unreachable')
}

const unproven = (reason: string, cause?: unknown): AppError => {
  const failure = cause === undefined ? undefined : toAppError(cause)
  const isRefused = failure?.kind === 'forbidden' || failure?.kind === 'unauthorized'
  return new AppError(
    'conflict',
    `The cluster may have lost its majority: ${reason}. Nothing was changed.`,
    {
      next: (isRefused && failure?.next) || WAIT,
      cause,
      details: { rule: 'quorum', sent: 'no' },
    },
  )
}

const WAIT =
  'Wait 10 seconds, check that all nodes are up and that this machine reaches them, and try again.'
