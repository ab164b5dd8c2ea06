/**
 * Builds tools that mend one thing on a node over SSH: fixed commands, with a reading before that says
 * whether they are needed, and the same reading after them as the proof.
 */
import type * as z from 'zod'
import { minutes, seconds } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { keyOf } from '../../base/keys.ts'
import { clean } from '../../base/log.ts'
import type { WriteOutcome } from '../../cluster/proxmox/types.ts'
import type { ExecResult } from '../../cluster/ssh/exec.ts'
import type { ExecOptions } from '../../cluster/ssh/ssh.ts'
import type { TierRule } from '../../safety/tiers.ts'
import {
  type ActionTool,
  defineActionTool,
  type Plan,
  type PreparedAction,
  refusal,
  type Signals,
  type ToolContext,
} from '../define-tool.ts'
import { findAnsweringNode, findNode } from '../find-target.ts'
import { readUntilExpected } from '../verify.ts'

/** A fixed command; `input` is written to its standard input. */
export type NodeCommand = {
  words: string[]
  input?: string
  /** The plan shows this in place of a long script. */
  shown?: string
  /** It runs over a new connection, and so proves a login. */
  isFresh?: boolean
  /** The commands after it run also if it fails. */
  mayFail?: boolean
  /** Ending it halfway does harm, so STOP waits for it, up to this long. */
  mustFinishWithinMs?: number
}

export const installFile = (path: string, text: string): NodeCommand => ({
  words: ['install', '-D', '-m', '644', '/dev/stdin', path],
  input: text,
})

/** Runs a command that only reads. */
export type ReadOnNode = (
  words: string | string[],
  options?: Pick<ExecOptions, 'isFresh'>,
) => Promise<ExecResult>

export type CureReading = {
  isWell: boolean
  /** A sentence, made of numbers and checked names: `The log of pve takes up 1.2 GiB.` */
  says: string
  /** What the commands delete, if that depends on the reading. */
  goes?: string | undefined
  undo?: string | undefined
  /** Why the commands cannot help now. */
  whyNot?: string | undefined
  /** Why a person must approve the commands in this state. */
  whyRed?: string | undefined
  /** See `PreparedAction`. */
  interruptsNothing?: boolean | undefined
}

type NodeCure<Args extends { node: string }, Read extends CureReading, Known> = Pick<
  ActionTool,
  'name' | 'title' | 'description' | 'rules' | 'words' | 'proof' | 'hidden'
> &
  Pick<Plan, 'undo' | 'permanent' | 'goes' | 'stays'> & {
    input(): z.ZodType<Args>
    /** The part of the node that it works on, for limits and for one action at a time. */
    part(args: Args): string
    /** What people call that part, if not the same. */
    partName?: string
    isHarmless?(args: Args): boolean
    /** Adds what Jarvis itself knows to the arguments of `look` and `commands`. */
    learn?(context: ToolContext, args: Args): Promise<Known>
    /** `hasRun`: the commands have just ended well; `before` is then the reading that led to them. */
    look(read: ReadOnNode, args: Args & Known, hasRun?: boolean, before?: Read): Promise<Read>
    commands(args: Args & Known, reading: Read): NodeCommand[]
    /** Runs if a command fails or STOP is pressed. */
    rollback?: readonly NodeCommand[]
    expected: string | ((args: Args) => string)
    minimum?(args: Args, reading: Read): TierRule | undefined
    /** It repairs the API, so it cannot wait for the API to tell the state of the node. */
    isForApi?(args: Args): boolean
  }

/** The refusal if the state is right already. A runbook then goes on with its next step. */
export const nothingToMend = (state: string): Pick<PreparedAction, 'whyNot' | 'code'> => ({
  whyNot: `Nothing to repair. ${state}`,
  code: 'nothing-to-mend',
})

const READ_MS = seconds(20)
const COMMAND_MS = minutes(2)
const PROOF_MS = seconds(30)

export const nodeCure = <
  Args extends { node: string },
  Read extends CureReading = CureReading,
  Known = unknown,
>(
  cure: NodeCure<Args, Read, Known>,
): ActionTool => {
  const { input, part, learn, look, commands, rollback, minimum, isForApi, ...described } = cure
  const { expected, undo, permanent, goes, stays, isHarmless, partName, ...tool } = described
  return defineActionTool<Args>({
    hidden: true,
    ...tool,
    topic: 'nodes',
    idempotent: true,
    tasks: [],
    input,
    key: (args) => keyOf('service', args.node, part(args)),
    async prepare(context, given): Promise<PreparedAction> {
      const args = { ...given, ...(await learn?.(context, given)) } as Args & Known
      const { snapshot, clock } = context
      const withoutQuorum = isForApi?.(args)
      const known = findNode(snapshot(), args.node)
      const node =
        withoutQuorum && known.reach === 'unknown'
          ? known.name
          : findAnsweringNode(snapshot(), args.node, clock.now()).name
      const ssh = requireSsh(context)
      const host = ssh.host(node).name
      const read: ReadOnNode = (words, more) =>
        ssh.exec(host, words, { timeoutMs: READ_MS, ...more })
      const now = await look(async (...call) => requireAnswer(await read(...call), node), args)
      const planned = commands(args, now)
      const label = `${partName ?? part(args)} on ${clean(node)}`
      let hasRun = false
      return {
        label,
        withoutQuorum,
        interruptsNothing: now.interruptsNothing,
        targets: [{ kind: 'service', id: part(args), node }],
        minimum: raisedBy(now, minimum?.(args, now)),
        fingerprint: JSON.stringify([node, planned]),
        plan: {
          before: now.says,
          calls: planned.map(
            ({ words, shown }) => `ssh ${clean(node)} ${shown ?? words.join(' ')}`,
          ),
          expected: typeof expected === 'string' ? expected : expected(args),
          undo: now.undo ?? undo,
          permanent,
          goes: now.goes ?? goes,
          isHarmless: isHarmless?.(args),
          stays,
        },
        ...(now.isWell ? nothingToMend(now.says) : { whyNot: now.whyNot }),
        run: async (signals) => ({
          outcome: runAll(ssh, host, planned, signals, rollback).then((outcome) => {
            hasRun = outcome.result !== 'failed'
            return outcome
          }),
        }),
        readBack: (_since, retry) =>
          readUntilExpected(
            { clock, label, retry, timeoutMs: PROOF_MS, everyMs: 1000 },
            async () => {
              const { isWell, says } = await look(read, args, hasRun, hasRun ? now : undefined)
              return { asExpected: isWell, text: says }
            },
          ),
      }
    },
  })
}

const raisedBy = ({ whyRed }: CureReading, rule: TierRule | undefined): TierRule | undefined =>
  whyRed && rule?.tier !== 'BLACK' ? { tier: 'RED', reason: whyRed } : rule

/** A check that got no answer is no evidence of a fault. */
const requireAnswer = (result: ExecResult, node: string): ExecResult => {
  if (!result.lost && !result.timedOut) return result
  throw refusal('ssh', 'unreachable', `${clean(node)} did not answer the check.`, 'Try again.')
}

type Ssh = NonNullable<ToolContext['ssh']>

export const requireSsh = ({ ssh }: Pick<ToolContext, 'ssh'>): Ssh => {
  if (ssh) return ssh
  throw refusal(
    'ssh',
    'conflict',
    'This needs access to the nodes over SSH.',
    'Connect SSH at /settings/ssh.',
  )
}

/** Runs the commands in turn, until one fails or STOP is pressed; then those of `rollback`. */
export const runAll = async (
  ssh: Ssh,
  host: string,
  commands: readonly NodeCommand[],
  { stopped }: Signals,
  rollback?: readonly NodeCommand[],
): Promise<WriteOutcome> => {
  const outcome = runEach(ssh, host, commands, stopped)
  if (!rollback) return outcome
  const first = await outcome.catch(failedWith)
  if (first.result !== 'failed') return first
  const second = await runEach(ssh, host, rollback, new AbortController().signal).catch(failedWith)
  return second.result === 'failed'
    ? { ...first, unknown: true, text: `${first.text}. Undoing it failed too: ${second.text}` }
    : { result: 'failed', text: `${first.text}. The change was undone` }
}

const failedWith = (error: unknown): WriteOutcome => ({
  result: 'failed',
  text: messageOf(error).replace(/\.$/, ''),
})

const runEach = async (
  ssh: Ssh,
  host: string,
  commands: readonly NodeCommand[],
  stopped: AbortSignal,
): Promise<WriteOutcome> => {
  const warnings: string[] = []
  for (const { words, shown, mayFail, mustFinishWithinMs, ...more } of commands) {
    if (stopped.aborted) return { result: 'failed', text: 'STOP was pressed' }
    const timeoutMs = mustFinishWithinMs ?? COMMAND_MS
    const options = { ...more, timeoutMs, ...(!mustFinishWithinMs && { signal: stopped }) }
    const { code, stdout, stderr, lost, timedOut } = await ssh.exec(host, words, options)
    if (lost) return { result: 'failed', unknown: true, text: 'The connection was lost' }
    const last = clean(`${stdout}\n${stderr}`.trim().split('\n').at(-1) ?? '').slice(0, 200)
    if (timedOut)
      return { result: 'failed', text: `${words[0]} took longer than ${timeoutMs / 60_000} min` }
    if (code === 0) continue
    if (!mayFail) return { result: 'failed', text: shown ? last : `${words[0]}: ${last}` }
    warnings.push(`${shown ?? words.join(' ')}: ${last}`)
  }
  return warnings.length > 0 ? { result: 'warnings', text: warnings.join('; ') } : { result: 'ok' }
}
