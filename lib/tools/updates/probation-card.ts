/** What the cards of an update and of a schedule say about the probation and the rollback. */
import * as z from 'zod'
import { count, someOf } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import type { Vmid } from '../../cluster/proxmox/types.ts'
import { relatedChecks } from '../../jobs/judge/related-checks.ts'
import type { JobSite } from '../../jobs/steps/types.ts'
import { UNATTENDED_MINUTES } from '../../jobs/steps/way-back.ts'
import type { ToolContext } from '../define-tool.ts'

export const probationInput = () =>
  z.int().min(0).max(720).optional().meta({ description: 'Default: 24.' })

export const ROLLBACK_LOSES =
  'A rollback loses what any service of the guest has written since the update began'

/** Continues `ROLLBACK_LOSES`. */
export const AND_ON_ZFS = ', and ZFS snapshots that other tools take meanwhile'

export const OLD_IMAGES_FIRST =
  'In a guest with other services, Jarvis first tries the old images, which stay through the probation'

export const ROLLBACK_LIMITS = `Jarvis backs the guest up before a rollback. A rollback waits for you if it would lose more than ${UNATTENDED_MINUTES} minutes, and undoes nothing in a database in another guest`

export const describeProbation = (hours: number): string =>
  hours === 0
    ? 'The snapshot is deleted once the checks pass'
    : `The snapshot stays for a probation of ${count(hours, 'hour')}, and can keep its guest from migrating. From automation level 3 on, it is deleted after that time or when its storage is nearly full, but only while the checks pass`

/** A clause. The old application would meet the new schema. */
export const describeNeeds = (site: JobSite, vmid: Vmid): string | undefined => {
  const names = relatedChecks(site.allChecks(), site.checksOf(vmid))
    .needs.filter(({ check }) => check.type !== 'dns')
    .map(({ check }) => harmless(check.name))
  if (names.length === 0) return undefined
  return `depends on ${someOf(names)}, and a rollback does not undo what its update changes there`
}

export const warnOfOwnGuest = ({ protection }: ToolContext): string[] =>
  protection()?.protectedObjects.some(({ sources }) => sources.includes('self'))
    ? []
    : ['If Jarvis runs in a guest here, set JARVIS_RUNS_IN first, or it may roll itself back']
