import { editsKind } from './edits/kind.ts'
import { filesKind } from './files/contents.ts'
import { lockKind } from './files/lock.ts'
import { permissionsKind } from './files/permissions.ts'
import type { TrialKind } from './types.ts'
import { versionsKind } from './versions/kind.ts'

/** Stored jobs name these keys. A job keeps and changes in this order, and returns in reverse. */
export const TRIAL_KINDS: Record<string, TrialKind<unknown>> = {
  files: filesKind,
  permissions: permissionsKind,
  lock: lockKind,
  edits: editsKind,
  versions: versionsKind,
}
