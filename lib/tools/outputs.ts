/** Keeps what actions have printed until their requesters ask. A mask can miss a password, so nothing goes to the disk. */

import type { Requester } from '../base/requester.ts'
import type { Action } from './action-store.ts'
import { scopeFor, toolNamed } from './registry.ts'

export type Outputs = {
  keep(action: number, output: string): void
  /** Undefined for everybody but the requester. */
  read(action: Action, reader: Pick<Requester, 'name' | 'scope'>): string | undefined
}

const MOST_KEPT = 50
const GONE = 'Jarvis no longer has its output. Request it again if you need that.'

export const createOutputs = (): Outputs => {
  const outputs = new Map<number, string>()
  return {
    keep(action, output) {
      outputs.set(action, output)
      if (outputs.size > MOST_KEPT) outputs.delete(Math.min(...outputs.keys()))
    },
    read({ id, tool: name, state, who, askedBy = who }, reader) {
      const tool = toolNamed(name)
      if (tool?.kind !== 'action' || !tool.mayOnlyRead || reader.name !== askedBy) return undefined
      if (reader.scope === 'view' || (scopeFor(tool) === 'admin' && reader.scope !== 'admin'))
        return undefined
      return outputs.get(id) ?? (state === 'done' ? GONE : undefined)
    },
  }
}

export const withOutput = (text: string, { output }: Pick<Action, 'output'>): string =>
  output ? `${text}\n${output}` : text
