/** Runs a command on a node. Read-only commands run at once; all others are actions. */

import * as z from 'zod'
import { keyOf } from '../../base/keys.ts'
import type { CommandDecision } from '../../safety/commands/command-policy.ts'
import { freesDisk } from '../../safety/commands/frees-disk.ts'
import type { Target } from '../../safety/tiers.ts'
import { defineActionTool, type PreparedAction, refusal } from '../define-tool.ts'
import { findAnsweringNode, nodeInput } from '../find-target.ts'
import { RUNS_COMMAND } from '../presets.ts'
import { commandInput, prepareCommand, runOverSsh } from './command-tool.ts'

export const runCommand = defineActionTool({
  name: 'run_command',
  title: 'Run a command on a node',
  description:
    'Runs one simple shell command on a node. Read-only commands run at once, without root rights; others need approval; some are always refused. No scripts, variables or redirections. Time limit: 30 s. Prefer a specific tool.',
  topic: 'nodes',
  scope: 'operate',
  mayOnlyRead: true,
  proof: 'exit code and output of the command',
  rules: {
    tier: {
      lowest: 'GREEN',
      highest: 'BLACK',
      when: 'for a forbidden command; the command decides the tier',
      by: 'node command',
    },
    taint: 'always',
    ...RUNS_COMMAND,
  },
  words: {
    action: 'Run {label}',
    button: 'Run',
    event: 'command on',
    noun: 'Execution',
    doing: 'being run',
    afterFailure: 'Check its output and what it was meant to change.',
  },
  tasks: [],
  input: () => z.strictObject({ node: nodeInput, command: commandInput }),
  key: ({ node }) => keyOf('node', node),
  async prepare(
    { ssh, shell, sandboxes, snapshot, clock, proxmox, changes },
    { node: wanted, command },
  ): Promise<PreparedAction> {
    if (!ssh)
      throw refusal(
        'ssh',
        'conflict',
        'No SSH key is configured, so commands cannot run.',
        'Connect SSH at /settings/ssh.',
      )
    const node = findAnsweringNode(snapshot(), wanted, clock.now())
    const host = ssh.host(node.name).name
    const verdict = shell.judge(command)
    return prepareCommand({
      where: node.name,
      targets: targetsOf(verdict, node.name),
      state: 'on',
      via: `ssh ${host}`,
      verdict,
      sandboxes,
      maskKnown: (text) => changes?.surveyor?.mask(keyOf('node', node.name), text) ?? text,
      before: async () => {
        if (freesDisk(verdict.line ?? '')) await proxmox.cluster.proveWritable(node.name)
      },
      run: (words, signal) => runOverSsh(ssh, host, words, signal),
    })
  },
})

/** The objects that the command names, or the whole node if it names none. */
const targetsOf = ({ targets }: CommandDecision, node: string): Target[] =>
  targets.length > 0 ? targets.map((t) => ({ ...t, node })) : [{ kind: 'node', id: node, node }]
