/** An application as the API and the tools describe it. */
import { keyIn } from '../../base/sites.ts'
import type { ApplicationPart, ApplicationState, JudgedApplication, PartState } from './types.ts'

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
export type WayBackJson = {
  kind: (typeof WAYS_BACK)[number]
  version: string | null
  at: string | null
}

export type ApplicationJson = {
  id: string
  name: string
  machine: string | null
  state: ApplicationState
  version: string | null
  update: string | null
  waysBack: WayBackJson[]
  needs: string[]
  parts: { kind: ApplicationPart['kind'] | 'file'; name: string; state: PartState | null }[]
}

export const toApplicationJson = (
  one: JudgedApplication,
  waysBack: WayBackJson[],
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
