/** The look-ups that need only the snapshot. routes/chat/lookups/ adds those that need services. */
import { backupLookups } from './backups.ts'
import { figureLookups } from './figures.ts'
import { guestLookups } from './guests.ts'
import type { Lookup } from './lookup.ts'
import { projectLookup } from './projects.ts'
import { recordLookups } from './records.ts'
import { statusLookups } from './status.ts'
import { storeLookups } from './stores.ts'
import { temperatureLookup } from './temperatures.ts'

export const snapshotLookups: readonly Lookup[] = [
  ...statusLookups,
  ...figureLookups,
  temperatureLookup,
  ...guestLookups,
  ...storeLookups,
  ...backupLookups,
  ...recordLookups,
  projectLookup,
]
