/** What the rules of incidents need to know of restores and updates. It exists before the jobs do. */
import { guestRef, type SiteId } from '../base/sites.ts'
import type { Db } from '../db/db.ts'
import type { Vmid } from '../proxmox/types.ts'
import { type CopyStore, createCopyStore } from './copies/store.ts'
import { createProtectionStore, type ProtectionStore } from './protected-backups.ts'
import { createTestStore, type TestStore } from './test-store.ts'

/** The work belongs to a job, named by its id, or to an action that lasts several tasks. */
type Worker = number | symbol

/** Guests that a job shuts down or changes on purpose. Their services raise no alarm. */
export type Work = {
  /** Until the job ends. It is kept in memory, so each step that needs it calls it. */
  begin(job: Worker, site: SiteId, vmid: Vmid): void
  /** For all guests of the job, or for one. */
  end(job: Worker, vmid?: Vmid): void
  isOn(site: SiteId, vmid: Vmid): boolean
}

export type Records = {
  copies: CopyStore
  tests: TestStore
  protections: ProtectionStore
  work: Work
}

export const createRecords = (db: Db): Records => {
  const working = new Map<string, { job: Worker; vmid: Vmid }>()
  return {
    copies: createCopyStore(db),
    tests: createTestStore(db),
    protections: createProtectionStore(db),
    work: {
      begin: (job, site, vmid) => void working.set(guestRef({ site, vmid }), { job, vmid }),
      end(job, vmid) {
        for (const [ref, one] of working)
          if (one.job === job && (vmid ?? one.vmid) === one.vmid) working.delete(ref)
      },
      isOn: (site, vmid) => working.has(guestRef({ site, vmid })),
    },
  }
}
