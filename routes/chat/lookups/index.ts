/** The look-ups that need more than the snapshot. */
import type { Lookup } from '../../../lib/chat/lookups/lookup.ts'
import type { RouteServices } from '../../context.ts'
import { backupLookups } from './backups.ts'
import { panelLookups, toolLookups } from './declared.ts'
import { guestLookups } from './guests.ts'
import { historyLookups } from './history.ts'
import { incidentLookups } from './incidents.ts'
import { nodeLookups } from './nodes.ts'
import { recordLookups } from './records.ts'
import { safetyLookups } from './safety.ts'
import { storageLookups } from './storages.ts'

export const lookupsOf = (app: Omit<RouteServices, 'chat' | 'sessions'>): Lookup[] =>
  [
    nodeLookups,
    guestLookups,
    storageLookups,
    historyLookups,
    incidentLookups,
    recordLookups,
    safetyLookups,
    panelLookups,
    toolLookups,
    backupLookups,
  ].flatMap((of) => of(app))
