/**
 * Carries HTTPS, SSH and webhooks between Jarvis and the cluster without sockets. Everything then waits
 * for the scenario clock alone, so a history is fast and always runs the same way.
 */

import { EventEmitter } from 'node:events'
import https from 'node:https'
import { syncBuiltinESMExports } from 'node:module'
import { createJobs, runCommand } from '../../lab/ssh/shell.ts'
import { onNode } from '../../lab/world/place.ts'
import { isUp, type Node } from '../../lab/world/types.ts'
import { type Clock, minutes, seconds, sleep } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import type { Ssh } from '../../lib/ssh/ssh.ts'
import { incomingOf, responseOf } from '../support/memory-network.ts'
import type { Cluster } from './cluster.ts'

/** Long enough for a kill between a write and its answer. */
const ANSWER_MS = 20
/** SSH detects a dead connection by its missing keep-alives. */
const SSH_LOST_MS = minutes(2.5)
const WRITING_SCRIPT =
  /^# jarvis (?:pvesh|updates-run|updates-restart|images-run|unlock|drop-raw-lines)\n/
const never = new Promise<never>(() => {})

/** One run of Jarvis, from its start to its kill. */
export type Process = { isAlive: boolean; clock: Clock }

type Options = {
  cluster: Cluster
  clock: Clock
  /** The present run, which is the only one that can send. */
  sender(): Process | undefined
  onWrite(line: string): void
  onAnswer(): void
  onAlert(message: object): void
}

export type Network = ReturnType<typeof openNetwork>

/** Replaces `https.request` and `fetch` of the process, so only one network can be open. */
export const openNetwork = ({ cluster, clock, sender, onWrite, onAnswer, onAlert }: Options) => {
  const { world } = cluster
  const faults = {
    delays: new Map<string, number>(),
    /** By VMID: how long (ms) a script takes to begin in that guest. */
    guestDelays: new Map<string, number>(),
    answersToLose: 0,
    lostAnswers: 0,
    /** Jarvis reaches no node. Its alerts still leave, so that they can be judged. */
    isCutOff: false,
  }
  const shellJobs = createJobs()

  /** A write takes effect at once, and a read after the delay. Undefined: the answer is lost. */
  const carry = async <T>(nodes: string[], write: string | undefined, work: () => Promise<T>) => {
    const delay = Math.max(...nodes.map((name) => faults.delays.get(name) ?? 0))
    if (write === undefined) {
      if (delay > 0) await sleep(clock, delay)
      return work()
    }
    const isLost = faults.answersToLose > 0
    if (isLost) {
      faults.answersToLose -= 1
      faults.lostAnswers += 1
    }
    const working = work()
    onWrite(isLost ? `${write} (its answer is lost)` : write)
    const answer = await working
    await sleep(clock, delay + ANSWER_MS)
    onAnswer()
    return isLost ? undefined : answer
  }

  const request = ({ host, method, path, headers }) => {
    const from = sender()
    const outgoing = new EventEmitter()
    let isDestroyed = false
    const send = async (node: Node, body: string | undefined) => {
      const incoming = incomingOf({ method, path, headers }, body)
      const write = method === 'GET' ? undefined : `${method} ${path.slice(10)} ${body ?? ''}`
      const nodes = [node.name, /\/nodes\/([^/?]+)/.exec(path)?.[1]]
      const reply = await carry(nodes, write, () => cluster.answer(incoming, node))
      if (!reply || isDestroyed || !from.isAlive) return
      outgoing.emit('response', responseOf(reply))
    }
    const end = (body?: string) => {
      if (!from?.isAlive) return
      const node = world.nodes.find(({ ip }) => ip === host)
      if (faults.isCutOff)
        return outgoing.emit('error', Object.assign(new Error('no route'), { code: 'ENETUNREACH' }))
      if (!node || !isUp(node) || node.mute)
        return outgoing.emit('error', Object.assign(new Error('refused'), { code: 'ECONNREFUSED' }))
      outgoing.emit('socket')
      void send(node, body)
    }
    const destroy = () => {
      isDestroyed = true
    }
    return Object.assign(outgoing, { end, destroy })
  }

  const execOf =
    (from: Process): Ssh['exec'] =>
    async (host, command, { timeoutMs = seconds(30), signal } = {}) => {
      if (!from.isAlive) return never
      const node = world.node(host)
      if (faults.isCutOff)
        throw new AppError('unreachable', `${host} cannot be reached: no route to the host.`)
      if (!node || !isUp(node)) throw new AppError('unreachable', `${host} refuses the connection.`)
      const words = typeof command === 'string' ? ['sh', '-c', command] : [...command]
      const script = WRITING_SCRIPT.exec(words[2] ?? '')?.[0].slice(9, -1)
      const write =
        script &&
        `ssh ${host} ${script} ${words.slice(4).join(' ').replace(/\s+/g, ' ').slice(0, 200)}`
      const scene = { place: onNode(node), world, clock, jobs: shellJobs, isTerminal: false }
      const began = clock.monotonic()
      return new Promise((resolve) => {
        const end = ({ stdout = '', ...more }) => {
          cancel()
          signal?.removeEventListener('abort', abort)
          if (!from.isAlive) return
          resolve({
            stdout,
            stderr: '',
            bytes: Buffer.from(stdout),
            code: null,
            signal: null,
            timedOut: false,
            cancelled: false,
            truncated: false,
            lost: false,
            durationMs: clock.monotonic() - began,
            ...more,
          })
        }
        const abort = () => end({ cancelled: true })
        const cancel = from.clock.after(timeoutMs, () => end({ timedOut: true }))
        if (signal?.aborted) return abort()
        signal?.addEventListener('abort', abort)
        const delay = Math.max(...words.map((word) => faults.guestDelays.get(word) ?? 0))
        const run = () => runCommand(words, scene)
        void carry([host], write, delay > 0 ? () => sleep(clock, delay).then(run) : run).then(
          (said) => (said ? end(said) : from.clock.after(SSH_LOST_MS, () => end({ lost: true }))),
        )
      })
    }

  https.request = request
  syncBuiltinESMExports()
  globalThis.fetch = async (_, { body }) => {
    if (!sender()?.isAlive) return never
    onAlert(JSON.parse(body))
    return { ok: true, status: 200, text: async () => '' }
  }
  return { faults, execOf }
}
