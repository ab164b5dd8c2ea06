/** An application as the API and the tools describe it. */
import { keyIn } from '../../base/sites.ts'
import type { JudgedApplication, Part, PartState, State } from './types.ts'

export const WAYS_BACK = [
  'file-copies',
  'kept-version',
  'supervisor-download',
  'supervisor-backup',
  'supervisor-safe-mode',
  'snapshot',
  'untested-backup',
  'tested-backup',
] as const

/** `at` is the time of a snapshot or backup. */
export type WayBack = {
  kind: (typeof WAYS_BACK)[number]
  version: string | null
  at: string | null
}

export type ApplicationJson = {
  id: string
  name: string
  machine: string | null
  state: State
  version: string | null
  update: string | null
  waysBack: WayBack[]
  needs: string[]
  parts: { kind: Part['kind'] | 'file'; name: string; state: PartState | null }[]
}

export const toApplicationJson = (
  one: JudgedApplication,
  waysBack: WayBack[],
): ApplicationJson => ({
  id: one.id,
  name: one.name,
  machine: one.machine ? keyIn(one.site, one.machine) : null,
  state: one.state,
  version: one.version ?? null,
  update: one.update ?? null,
  waysBack,
  needs: [...one.needs],
  parts: [...one.parts, ...one.files.map((name) => ({ kind: 'file' as const, name, state: null }))],
})
