/**
 * Installs tmux on a node, so that terminals survive a restart of Jarvis. This is the only software
 * that Jarvis installs on a node: with a fixed command, and only if a person asks for it.
 */

import * as z from 'zod'
import { minutes } from '../../base/clock.ts'
import { keyOf } from '../../base/keys.ts'
import { clean } from '../../base/log.ts'
import type { WriteOutcome } from '../../cluster/proxmox/types.ts'
import type { ExecResult } from '../../cluster/ssh/exec.ts'
import {
  defineActionTool,
  type PreparedAction,
  type ReadBack,
  refusal,
  type ToolContext,
} from '../define-tool.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'

/** Fixed arguments; none of them come from the caller. */
const INSTALL = ['env', 'DEBIAN_FRONTEND=noninteractive', 'apt-get', 'install', '-y', 'tmux']
/** Downloads the package into the apt cache without installing it. */
const DOWNLOAD = [...INSTALL.slice(0, -1), '--download-only', 'tmux']
const FIND_TMUX = 'command -v tmux'
const TIME_LIMIT_MS = minutes(5)

export const tmuxInstall = defineActionTool({
  name: 'tmux_install',
  title: 'Install tmux on a node',
  description:
    'Installs the package tmux on a node over SSH, so that terminals there survive a restart of Jarvis. STOP cancels only the download.',
  topic: 'nodes',
  proof: 'the node finds tmux in its PATH',
  idempotent: true,
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'installs a package that can be removed again',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: {
    action: 'Install {label}',
    button: 'Install',
    event: 'install of',
    noun: 'Installation',
    doing: 'being installed',
    afterFailure: 'Install it manually: apt-get install tmux.',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      node: z.string().min(1).max(100).meta({ description: 'Name of the node.' }),
    }),
  key: ({ node }) => keyOf('node', node),
  prepare: async ({ ssh }, { node }): Promise<PreparedAction> => {
    if (!ssh)
      throw refusal('ssh', 'conflict', 'No SSH key is configured, so nothing can be installed.')
    const { name } = ssh.host(node)
    const result = await ssh.exec(name, FIND_TMUX)
    const label = `tmux on ${clean(name)}`
    return {
      label,
      targets: [{ kind: 'node', id: name }],
      fingerprint: result.code === 0 ? 'there' : 'absent',
      plan: {
        before: result.code === 0 ? `${label} is installed.` : `${label} is not installed.`,
        calls: [DOWNLOAD, INSTALL].map((words) => `ssh ${name} ${words.join(' ')}`),
        expected: `${label} is installed.`,
        isHarmless: true,
        undo: 'apt-get remove tmux',
      },
      whyNot: result.code === 0 ? `${label} is already installed.` : undefined,
      run: async ({ stopped }) => ({ outcome: install(ssh, name, stopped) }),
      readBack: () => readBack(ssh, name, label),
    }
  },
})

type Ssh = NonNullable<ToolContext['ssh']>

/** The download can be cancelled at any time; the installation cannot. */
const install = async (ssh: Ssh, host: string, stopped: AbortSignal): Promise<WriteOutcome> => {
  const fetched = await ssh.exec(host, DOWNLOAD, { timeoutMs: TIME_LIMIT_MS, signal: stopped })
  if (fetched.lost || (fetched.code !== 0 && !stopped.aborted)) return failureOf(fetched)
  if (stopped.aborted) return { result: 'failed', text: 'STOP cancelled the download' }
  const done = await ssh.exec(host, INSTALL, { timeoutMs: TIME_LIMIT_MS })
  if (done.code !== 0) return failureOf(done)
  if (!stopped.aborted) return { result: 'ok' }
  return {
    result: 'warnings',
    text: 'STOP was pressed during the installation, which was completed to avoid a broken package',
  }
}

const failureOf = ({ stdout, stderr, lost, timedOut }: ExecResult): WriteOutcome => {
  if (lost) return { result: 'failed', unknown: true, text: 'The connection was lost' }
  const last = clean(`${stdout}\n${stderr}`.trim().split('\n').at(-1) ?? '').slice(0, 200)
  return { result: 'failed', text: timedOut ? 'Time limit of 5 min exceeded' : `apt-get: ${last}` }
}

const readBack = async (ssh: Ssh, host: string, label: string): Promise<ReadBack> => {
  const { code, stdout } = await ssh.exec(host, FIND_TMUX)
  return code === 0
    ? { asExpected: true, text: `${label} is installed.`, data: { path: clean(stdout).trim() } }
    : { asExpected: false, text: `${label} is not installed.` }
}
