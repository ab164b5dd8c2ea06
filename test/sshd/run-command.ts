/** Runs commands on a test server as the tool run_command does, with or without the table of allowed commands. */
import { systemClock } from '../../lib/base/clock.ts'
import { quote } from '../../lib/cluster/ssh/command.ts'
import {
  type CommandPolicy,
  createCommandPolicy,
  RUN_OPTIONS,
} from '../../lib/safety/commands/command-policy.ts'
import { readOnly } from '../../lib/safety/commands/read-only-rule.ts'
import type { SandboxAccess } from '../../lib/safety/commands/rule.ts'
import { prepareCommand, runOverSsh } from '../../lib/tools/nodes/command-tool.ts'
import { createSandboxes } from '../../lib/tools/sandboxes.ts'
import type { Stage } from '../lib/cluster/ssh/ssh-client.ts'

export const calm = () => {
  const { signal } = new AbortController()
  return { stopped: signal, closing: signal }
}

export type Output = { code: number; stdout: string; stderr: string }

export const prepare = (
  { ssh }: Stage,
  line: string,
  shell: CommandPolicy = createCommandPolicy(),
) =>
  prepareCommand({
    maskKnown: (text) => text,
    where: 'pve',
    targets: [],
    state: '',
    via: 'ssh pve',
    verdict: shell.judge(line),
    sandboxes: createSandboxes({ clock: systemClock }),
    run: (words, signal) => runOverSsh(ssh, 'pve', words, signal),
  })

/** Runs a read-only command. */
export const read = async (s: Stage, line: string, shell?: CommandPolicy) =>
  (await (await prepare(s, line, shell)).read!(calm())).data as Output

/** Runs any script in the sandbox, as if the table of allowed commands had a hole. */
export const isolated = (s: Stage, script: string, access: SandboxAccess[] = []) => {
  const hole = createCommandPolicy([readOnly('sh', '-c:text', '', [], [], { access })])
  return read(s, `sh -c ${quote(script)}`, hole)
}

/** Runs a script as root without the sandbox, in the same environment. */
export const asRoot = ({ ssh }: Stage, script: string) =>
  ssh.exec('pve', script, { env: RUN_OPTIONS.env })
