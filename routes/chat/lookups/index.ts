/** The look-ups that need more than the snapshot. */
import type { Lookup } from '../../../lib/assistant/chat/lookups/lookup.ts'
import type { BeforeChat } from '../../context.ts'
import { backupLookups } from './backups.ts'
import { panelLookups, toolLookups } from './declared.ts'
import { guestLookups } from './guests.ts'
import { historyLookups } from './history.ts'
import { impactLookups } from './impact.ts'
import { incidentLookups } from './incidents.ts'
import { insideLookups } from './inside.ts'
import { loadLookups } from './load.ts'
import { nodeLookups } from './nodes.ts'
import { recordLookups } from './records.ts'
import { safetyLookups } from './safety.ts'
import { spaceLookups } from './space.ts'
import { storageLookups } from './storages.ts'
import { updateLookups } from './updates.ts'

export const lookupsOf = (app: BeforeChat): Lookup[] =>
  [
    nodeLookups,
    loadLookups,
    guestLookups,
    storageLookups,
    spaceLookups,
    historyLookups,
    incidentLookups,
    recordLookups,
    safetyLookups,
    panelLookups,
    toolLookups,
    backupLookups,
    insideLookups,
    updateLookups,
    impactLookups,
  ].flatMap((of) => of(app))
