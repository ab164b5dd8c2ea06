/** Updates that are installed, and may still turn out bad. Times in ms. */
import { hours } from '../../../base/clock.ts'
import type { Db } from '../../../base/db/db.ts'
import type { SiteId } from '../../../base/sites.ts'
import type { Vmid } from '../../../cluster/proxmox/types.ts'
import type { RecentUpdate } from '../../../cluster/state/past.ts'
import type { Health } from '../../judge/health.ts'
import type { Recreation } from '../images/images.ts'
import type { Package } from '../packages.ts'

/** What it takes to go back to the images from before an update. `health`: what has to work then. */
export type OldImages = Omit<Recreation, 'canGoBack'> & { projects: string[]; health: Health }

export type Probation = Omit<RecentUpdate, 'oldImages'> & {
  run: string
  site?: SiteId
  packages: Package[]
  /** The same moment as `at`, by the clock of its node. */
  nodeAt: number
  hours: number
  /** Those that hold its snapshot. */
  storages: string[]
  /** Its snapshot outlasts it: the owner wants that, or the guest has no check. */
  isKept: boolean
  /** All that worked before has been seen to work after the update, or after its rollback. */
  hasWorked?: boolean | undefined
  /** Until then, what has to work. Undefined if the installation has not come to its end. */
  awaited?: Health | undefined
  /** It has worked only after its job had failed. */
  hasRecovered?: boolean | undefined
  /** How many outages it was suspected of, and when the last one was last seen. */
  failures?: number | undefined
  failingAt?: number | undefined
  /** No schedule installs its versions in another guest. */
  isHeld?: boolean | undefined
  isRolledBack?: boolean | undefined
  /** The guest keeps them until the probation ends. */
  oldImages?: OldImages | undefined
  /** It has gone back to them. It stays open until its end, because its data may still need the rollback. */
  isOnOldImages?: boolean | undefined
  /** It is remembered only because its snapshot or its old images still exist. */
  isOver?: boolean | undefined
  /** It has gone back to a former version, so its snapshot or backup holds the version that failed. */
  isRevert?: boolean | undefined
  /** That revert was a script, so its snapshot or backup holds the outage. */
  isScript?: boolean | undefined
}

export type ProbationStore = {
  /** The newest first, from memory. */
  all(): readonly Probation[]
  of(site: SiteId, vmid: Vmid): Probation[]
  /** Does nothing if it exists. */
  add(probation: Probation): void
  change(run: string, changes: Partial<Probation>): void
  remove(run: string): void
}

export const USUAL_HOURS = 24

export const isOpen = ({ isRolledBack, isOver }: Probation): boolean => !isRolledBack && !isOver

export const keepsOldImages = ({ oldImages, isRolledBack }: Probation): boolean =>
  oldImages !== undefined && !isRolledBack

/** The snapshot is kept, because it alone has the data as the old images knew it. */
export const ON_OLD_IMAGES: Partial<Probation> = {
  isOnOldImages: true,
  oldImages: undefined,
  isKept: true,
}

export const endOf = (probation: Probation): number => probation.at + hours(probation.hours)

/** A protection ends with the probation that it was made for, so one that ends near the start of this probation is an older one's. */
export const needsProtection = (probation: Probation, until: number): boolean =>
  probation.backup !== undefined &&
  probation.hours > 0 &&
  isOpen(probation) &&
  until > (probation.at + endOf(probation)) / 2

export const createProbationStore = (db: Db): ProbationStore => {
  let cached: Probation[] | undefined
  const all = (): Probation[] => {
    cached ??= db
      .all<{ probation: string }>('select probation from update_probations order by rowid desc')
      .map((row) => JSON.parse(row.probation))
    return cached
  }
  const write = (sql: string, values: string[]): void => {
    db.run(sql, values)
    cached = undefined
  }
  return {
    all,
    of: (site, vmid) => all().filter((one) => one.site === site && one.vmid === vmid),
    add: (one) =>
      write('insert or ignore into update_probations values (?, ?)', [
        one.run,
        JSON.stringify(one),
      ]),
    change(run, changes) {
      const before = all().find((one) => one.run === run)
      const after = JSON.stringify({ ...before, ...changes })
      if (before && after !== JSON.stringify(before))
        write('update update_probations set probation = ? where run = ?', [after, run])
    },
    remove: (run) => write('delete from update_probations where run = ?', [run]),
  }
}

/** The update of another guest that is suspected, or was rolled back, and had this version. */
export const holderOf = (store: ProbationStore, { name, to }: Package): Probation | undefined =>
  store
    .all()
    .find((one) => one.isHeld && one.packages.some((had) => had.name === name && had.to === to))
