/**
 * What a history does to the traffic of Jarvis: it records writes and alerts, delays and loses answers, and
 * silences a killed process. Everything waits for the scenario clock alone, so a history always runs the same way.
 */

import type { IncomingMessage } from 'node:http'
import { createJobs, runCommand } from '../../lab/ssh/shell.ts'
import { onNode } from '../../lab/world/place.ts'
import { isUp, type Node } from '../../lab/world/types.ts'
import { type Clock, minutes, seconds, sleep } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import type { Ssh } from '../../lib/cluster/ssh/ssh.ts'
import { serveApi } from '../support/memory-network.ts'
import { nextPort } from '../support/memory-ports.ts'
import type { Cluster } from './cluster.ts'

/** Long enough for a kill between a write and its answer. */
const ANSWER_MS = 20
/** SSH detects a dead connection by its missing keep-alives. */
const SSH_LOST_MS = minutes(2.5)
const WRITING_SCRIPT =
  /^# jarvis (?:pvesh|updates-run|updates-restart|images-run|unlock|drop-raw-lines)\n/
/** All histories of a process share the port, so each new cluster takes the place of the last. */
export const API_PORT = nextPort()

/** Each call makes its own promise, because a shared one would keep all that wait for it in memory. */
const never = (): Promise<never> => new Promise(() => {})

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

export type Traffic = ReturnType<typeof steerTraffic>

/** Replaces `fetch` of the process, so only one history can run at a time. */
export const steerTraffic = ({ cluster, clock, sender, onWrite, onAnswer, onAlert }: Options) => {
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

  const refusalBy = (node: Node): string | undefined => {
    // A killed process learns nothing, not even of a refusal.
    if (!sender()?.isAlive) return undefined
    if (faults.isCutOff) return 'ENETUNREACH'
    return isUp(node) && !node.mute ? undefined : 'ECONNREFUSED'
  }

  const answerOn = async (node: Node, incoming: IncomingMessage, body = '') => {
    const from = sender()
    if (!from?.isAlive) return never()
    const { method, url } = incoming
    const write = method === 'GET' ? undefined : `${method} ${url.slice(10)} ${body}`
    const nodes = [node.name, /\/nodes\/([^/?]+)/.exec(url)?.[1]]
    const reply = await carry(nodes, write, () => cluster.answer(incoming, node))
    return reply && from.isAlive ? reply : never()
  }

  const execOf =
    (from: Process): Ssh['exec'] =>
    async (host, command, { timeoutMs = seconds(30), signal, input } = {}) => {
      if (!from.isAlive) return never()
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
        const run = () => runCommand(words, scene, input)
        void carry([host], write, delay > 0 ? () => sleep(clock, delay).then(run) : run).then(
          (said) => (said ? end(said) : from.clock.after(SSH_LOST_MS, () => end({ lost: true }))),
        )
      })
    }

  for (const node of world.nodes)
    serveApi(`${node.ip}:${API_PORT}`, {
      refusal: () => refusalBy(node),
      answer: (incoming, body) => answerOn(node, incoming, body),
    })
  globalThis.fetch = async (_, { body }) => {
    if (!sender()?.isAlive) return never()
    onAlert(JSON.parse(body))
    return { ok: true, status: 200, text: async () => '' }
  }
  return { faults, execOf }
}
