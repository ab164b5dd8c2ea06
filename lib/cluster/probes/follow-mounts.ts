/** Reads the mounts of a node more often while one of them has a fault. */
import { minutes } from '../../base/clock.ts'
import { type FstabMount, isMissing } from './commands/fstab-mounts.ts'
import type { ProbeResults } from './results.ts'
import type { Probe } from './scheduler.ts'

type Options = { results?: ProbeResults | undefined; onMountsChanged?(): void }

/** Outages of services are put down to a failed mount, so its return must be seen soon. */
export const FOLLOWED_MS = minutes(1)

export const isMountUnit = (unit: string): boolean => unit.endsWith('.mount')

export const hasFailedMount = (results: ProbeResults | undefined, node: string): boolean => {
  const units = results?.node('failedUnits', node)
  return units?.isKnown === true && units.value.some(isMountUnit)
}

export const followMounts = (plain: Probe, { results, onMountsChanged }: Options): Probe => {
  const listMounts = (node: string): FstabMount[] | undefined => {
    const mounts = results?.node('fstabMounts', node)
    return mounts?.isKnown ? mounts.value : undefined
  }
  const nameMissing = (node: string): string | undefined =>
    listMounts(node)
      ?.flatMap((one) => (isMissing(one) ? one.path : []))
      .join()
  return {
    ...plain,
    sooner: (node) =>
      listMounts(node)?.some((one) => isMissing(one) || one.keepers) ? FOLLOWED_MS : undefined,
    async read(node) {
      const before = nameMissing(node)
      await plain.read(node)
      if (before !== undefined && before !== nameMissing(node)) onMountsChanged?.()
    },
  }
}
