import { baselineKind } from './baseline/kind.ts'
import { rulesKind } from './baseline/rules.ts'
import { deletedKind } from './deleted.ts'
import { editsKind } from './edits/kind.ts'
import { filesKind } from './files/contents.ts'
import { lockKind } from './files/lock.ts'
import { mountsKind } from './files/mounts.ts'
import { permissionsKind } from './files/permissions.ts'
import { homeAssistantKind } from './home-assistant/kind.ts'
import { guardKind } from './node/guard.ts'
import { reloadKind } from './node/reload.ts'
import { restartKind } from './restart.ts'
import { scriptKind } from './script/kind.ts'
import { settingsKind } from './settings.ts'
import type { TrialKind } from './types.ts'
import { createUndoKind } from './undo.ts'
import { updateKind } from './update/kind.ts'
import { versionsKind } from './versions/kind.ts'
import { oldImagesKind } from './versions/old-images.ts'
import { reinstallKind } from './versions/reinstall.ts'

/** Stored jobs name these keys. A job keeps and changes in this order, and returns in reverse. */
export const TRIAL_KINDS: Record<string, TrialKind<unknown>> = {
  guard: guardKind,
  // It empties the folder of the job, so it keeps before the kinds that may share that folder.
  baseline: baselineKind,
  files: filesKind,
  permissions: permissionsKind,
  rules: rulesKind,
  lock: lockKind,
  edits: editsKind,
  versions: versionsKind,
  'home-assistant': homeAssistantKind,
  'old-images': oldImagesKind,
  deleted: deletedKind,
  settings: settingsKind,
  reinstall: reinstallKind,
  reload: reloadKind,
  mounts: mountsKind,
  restart: restartKind,
  script: scriptKind,
  update: updateKind,
}
TRIAL_KINDS.undo = createUndoKind(TRIAL_KINDS)
