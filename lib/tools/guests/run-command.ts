/**
 * Runs a command in a guest: in a container with `lxc-attach`, in a virtual machine through its guest
 * agent. The command policy is the same as for nodes.
 */

import * as z from 'zod'
import { type Clock, sleep } from '../../base/clock.ts'
import { keyOf } from '../../base/keys.ts'
import type { AgentRun } from '../../cluster/proxmox/agent.ts'
import { agentRunIn, enterContainer, enterGuest } from '../../cluster/proxmox/enter-guest.ts'
import { readSettings } from '../../jobs/steps/settings.ts'
import { type CommandDecision, RUN_OPTIONS } from '../../safety/commands/command-policy.ts'
import { defineActionTool, type PreparedAction, refusal, type ToolContext } from '../define-tool.ts'
import {
  type CommandResult,
  commandInput,
  prepareCommand,
  runOverSsh,
} from '../nodes/command-tool.ts'
import { RUNS_COMMAND } from '../presets.ts'
import { type GuestTarget, guestTarget, vmidInput } from './target.ts'

export const guestCommand = defineActionTool({
  name: 'guest_command',
  title: 'Run a command in a guest',
  description:
    'Runs one simple shell command in a running container, or in a VM with a guest agent. Same rules as run_command. Time limit: 30 s.',
  topic: 'guests',
  scope: 'operate',
  mayOnlyRead: true,
  proof: 'exit code and output of the command',
  rules: {
    tier: {
      lowest: 'GREEN',
      highest: 'BLACK',
      when: 'for a forbidden command; the command decides the tier',
      by: 'guest command',
    },
    taint: 'always',
    ...RUNS_COMMAND,
  },
  words: {
    action: 'Run {label}',
    button: 'Run',
    event: 'command in',
    noun: 'Execution',
    doing: 'being run',
    afterFailure: 'Check its output and what it was meant to change.',
  },
  tasks: [],
  input: () => z.strictObject({ vmid: vmidInput, command: commandInput }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid, command }): Promise<PreparedAction> {
    const target = await guestTarget(context, vmid)
    const { ref, label } = target
    requireRunning(target)
    const { via, run } =
      ref.kind === 'lxc' ? inContainer(context, target) : inVirtualMachine(context, target)
    const verdict = context.shell.judge(command, 'guest')
    const prepared = await prepareCommand({
      where: label,
      targets: target.targets,
      state: target.fingerprint,
      via,
      verdict,
      sandboxes: context.sandboxes,
      maskKnown: (text) => context.changes?.surveyor?.mask(keyOf('guest', vmid), text) ?? text,
      run,
    })
    if (!verdict.runnable && (await takesScripts(context, target)))
      prepared.otherWay = pointToScript(verdict)
    return prepared
  },
})

/** A guest whose configuration cannot be read counts as not isolated. */
const takesScripts = async (context: ToolContext, { ref }: GuestTarget): Promise<boolean> => {
  const { ssh, clusterJobs, site } = context
  if (!ssh || !clusterJobs) return false
  if (ref.kind === 'qemu') return true
  const settings = await readSettings(clusterJobs.siteOf(site), ref).catch(() => undefined)
  return settings?.unprivileged === '1'
}

const AS_SCRIPT = 'An admin can run it with guest_script, which first takes a snapshot or backup.'

/** A simpler command may need no approval, so that advice stays. A forbidden one has no simpler form. */
const pointToScript = ({ tier, next }: CommandDecision): string =>
  tier === 'BLACK' || !next ? AS_SCRIPT : `${next} ${AS_SCRIPT}`

const requireRunning = ({ label, state, ref }: GuestTarget): void => {
  if (state === 'running') return
  throw refusal(
    'state',
    'conflict',
    `${label} is ${state} on ${ref.node}, so it cannot run commands.`,
    state === 'stopped' ? 'Start it with guest_start.' : undefined,
  )
}

type CommandChannel = {
  via: string
  run(words: string[], signal: AbortSignal): Promise<CommandResult>
}

const inContainer = ({ ssh }: ToolContext, { ref, label }: GuestTarget): CommandChannel => {
  if (!ssh)
    throw refusal(
      'ssh',
      'conflict',
      `Commands in ${label} need SSH to ${ref.node}, but no SSH key is configured.`,
      'Connect SSH at /settings/ssh.',
    )
  const host = ssh.host(ref.node).name
  const prefix = enterContainer(ref.vmid)
  return {
    via: `ssh ${host} ${prefix.join(' ')}`,
    run: (words, signal) => runOverSsh(ssh, host, [...prefix, ...words], signal),
  }
}

/** Uses SSH if there is a key, because the API needs an extra right of the token. */
const inVirtualMachine = (
  context: ToolContext,
  { ref, label, status }: GuestTarget,
): CommandChannel => {
  const { ssh } = context
  if (!status?.agent)
    throw refusal(
      'agent',
      'conflict',
      `${label} has no guest agent, so it cannot run commands.`,
      'Install qemu-guest-agent in the guest and enable it in its options (agent: 1), or use its terminal.',
    )
  if (!ssh) return throughAgent(context, ref)
  const host = ssh.host(ref.node).name
  const enter = (words: string[]): string[] => enterGuest(ref, words, RUN_OPTIONS.timeoutMs - 2000)
  return {
    via: `ssh ${host} ${enter([]).join(' ')}`,
    run: async (words, signal) => parseQmOutput(await runOverSsh(ssh, host, enter(words), signal)),
  }
}

const parseQmOutput = (ran: CommandResult): CommandResult => {
  if (ran.code !== 0) return ran
  const end = agentRunIn(ran.stdout)
  return end ? commandResult(end) : { ...ran, code: 1 }
}

const throughAgent = (
  { proxmox, clock }: ToolContext,
  ref: GuestTarget['ref'],
): CommandChannel => ({
  via: `POST /nodes/${ref.node}/qemu/${ref.vmid}/agent/exec`,
  async run(words, signal) {
    const pid = await proxmox.guests.exec(ref, words)
    return commandResult(await waitForEnd(clock, () => proxmox.guests.execStatus(ref, pid), signal))
  },
})

const POLL_INTERVAL_MS = 200

/** Polls until the command has ended, the time is over, or STOP is pressed. */
const waitForEnd = async (
  clock: Clock,
  ask: () => Promise<AgentRun>,
  signal: AbortSignal,
): Promise<AgentRun> => {
  const until = clock.monotonic() + RUN_OPTIONS.timeoutMs
  for (;;) {
    const run = await ask().catch((): AgentRun => ({ exited: false }))
    if (run.exited || signal.aborted || clock.monotonic() >= until) return run
    await sleep(clock, POLL_INTERVAL_MS, signal).catch(() => undefined)
  }
}

/** The guest agent cannot end a process that it has started. */
const END_UNKNOWN =
  'The guest agent did not report the end of the command and cannot stop it. It may still be running.'

const commandResult = (end: AgentRun): CommandResult => {
  const empty = {
    stdout: '',
    stderr: '',
    code: null,
    signal: null,
    timedOut: false,
    cancelled: false,
  }
  if (!end.exited) return { ...empty, truncated: false, lost: true, unknownBecause: END_UNKNOWN }
  const cut =
    end.out.length > RUN_OPTIONS.maxOutputBytes || end.err.length > RUN_OPTIONS.maxOutputBytes
  return {
    ...empty,
    stdout: end.out.slice(0, RUN_OPTIONS.maxOutputBytes),
    stderr: end.err.slice(0, RUN_OPTIONS.maxOutputBytes),
    code: end.code ?? null,
    signal: end.signal === undefined ? null : String(end.signal),
    truncated: end.truncated || cut,
    lost: false,
  }
}
