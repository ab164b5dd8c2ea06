/** What people call an update: an application with its versions, or a number of packages. Pure. */

import { nameApplicationOf } from '../../base/display-names.ts'
import { someOf } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import type { JobResult } from '../../base/sentences/facts.ts'
import { countUpdates, type GuestsInput } from './guest-input.ts'
import type { PendingImage } from './images/types.ts'

const TAG = /:([^:/]+)$/

export const summariseUpdate = (
  kind: Pick<GuestsInput, 'images' | 'application' | 'release'>,
  updates: readonly PendingImage[],
): NonNullable<JobResult['update']> => {
  const [only, other] = updates
  if (!only || !(kind.images || kind.application || kind.release))
    return { what: countUpdates(kind, updates) }
  if (!kind.images) return { what: harmless(only.name), from: only.from, to: only.to }
  const what = harmless(someOf([...new Set(updates.map(({ name }) => nameApplicationOf(name)))]))
  // A registry names only the digest of a newer image, so only a new tag has a version.
  if (other || !only.replaces) return { what }
  return { what, from: TAG.exec(only.replaces)?.[1], to: TAG.exec(only.name)?.[1] }
}
