/** Asks each node whether the key of Jarvis would work there without pve-cluster. */
import { hours } from '../../base/clock.ts'
import type { ExecResult } from '../ssh/exec.ts'
import { ASK_SPARE_KEY, buildKeyCommand } from '../ssh/spare-key.ts'
import { type SshAccess, unreadable } from './command.ts'
import type { createProbeResults } from './results.ts'
import type { Probe } from './scheduler.ts'

type Options = Pick<ReturnType<typeof createProbeResults>, 'store'> & {
  ssh: SshAccess
  nodes(): string[]
}

const EVERY_MS = hours(12)

export const isKeyMissing = ({ stdout }: ExecResult): boolean => {
  if (!/^(?:missing|kept)\n$/.test(stdout)) throw unreadable('grep')
  return stdout === 'missing\n'
}

export const spareKeyProbe = ({ ssh, store, nodes }: Options): Probe => {
  const ask = async (node: string): Promise<boolean> => {
    const keys = await ssh.publicKeys?.()
    return keys ? isKeyMissing(await ssh.exec(node, buildKeyCommand(ASK_SPARE_KEY, keys))) : false
  }
  return {
    name: 'lacksSpareKey',
    every: EVERY_MS,
    needsApi: true,
    nodes,
    lane: (node) => `ssh ${node}`,
    read: (node) => store('lacksSpareKey', node, EVERY_MS, ask(node)),
  }
}
