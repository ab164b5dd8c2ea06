/** An application as the API and the tools describe it. */
import { keyIn } from '../base/sites.ts'
import type { JudgedApplication, Part, PartState, State } from './types.ts'

export type ApplicationJson = {
  id: string
  name: string
  machine: string | null
  state: State
  version: string | null
  needs: string[]
  parts: { kind: Part['kind'] | 'file'; name: string; state: PartState | null }[]
}

export const toApplicationJson = (one: JudgedApplication): ApplicationJson => ({
  id: one.id,
  name: one.name,
  machine: one.machine ? keyIn(one.site, one.machine) : null,
  state: one.state,
  version: one.version ?? null,
  needs: [...one.needs],
  parts: [...one.parts, ...one.files.map((name) => ({ kind: 'file' as const, name, state: null }))],
})
