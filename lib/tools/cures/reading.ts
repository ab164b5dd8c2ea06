/** Reads the state before and after a repair. Unknown output is never a reason to act. */
import { type ProbeCommand, unreadable } from '../../cluster/probes/command.ts'
import type { ReadOnNode } from './node-cure.ts'

/** Throws `failed` if the probe fails. */
export const readProbe = async <T>(read: ReadOnNode, probe: ProbeCommand<T>): Promise<T> =>
  probe.parse((await read(probe.script)).stdout)

/** The match of a pattern in the output of a command. Throws `failed` without one. */
export const readMatch = async (
  read: ReadOnNode,
  words: string[],
  pattern: RegExp,
): Promise<RegExpExecArray> => {
  const { code, stdout } = await read(words)
  const match = code === 0 ? pattern.exec(stdout) : null
  if (!match) throw unreadable(words.join(' '))
  return match
}
