/** Tells which settings of a guest a rollback takes back. Pure. */
import { someOf } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import { changedSettings, readingOf } from '../../cluster/changes/settings.ts'
import type { SettingChange } from '../../cluster/changes/types.ts'
import type { GuestConfig } from '../../cluster/proxmox/guest-decode.ts'
import { disksIn } from '../../cluster/proxmox/guest-disks.ts'
import type { Listing } from '../define-tool.ts'

export type SettingsLoss = { changes: SettingChange[]; listings: Listing[]; warnings: string[] }

/** A rollback keeps the notes and the unused disks (pve-guest-common, `__snapshot_apply_config`). */
const KEPT = /^(?:description|unused\d+)$/

const describeChange = ({ key, before, after, isHidden }: SettingChange): string => {
  if (isHidden) return `${key} gets its earlier value`
  if (after === undefined) return `${key} is removed (${before})`
  return before === undefined
    ? `${key} is set to ${after}`
    : `${key} goes from ${before} to ${after}`
}

export const compareWithSnapshot = (present: GuestConfig, snapshot: GuestConfig): SettingsLoss => {
  const changes = changedSettings(readingOf(present), readingOf(snapshot)).filter(
    ({ key }) => !KEPT.test(key),
  )
  const earlier = disksIn(snapshot.all).map(({ volume }) => volume)
  const detached = disksIn(present.all)
    .filter(({ key, volume, isCdrom }) => !KEPT.test(key) && !isCdrom && !earlier.includes(volume))
    .map(({ key }) => harmless(key))
  const loss: SettingsLoss = { changes, listings: [], warnings: [] }
  if (changes.length > 0)
    loss.listings.push({ title: 'These settings go back too', lines: changes.map(describeChange) })
  if (detached.length > 0)
    loss.warnings.push(
      `The rollback detaches ${someOf(detached)}, which the snapshot does not have. The data there is kept, but the guest no longer sees it`,
    )
  return loss
}
