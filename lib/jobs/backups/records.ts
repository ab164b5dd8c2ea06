/** What the rules of incidents need to know of restores and updates. It exists before the jobs do. */

import type { Db } from '../../base/db/db.ts'
import { keyIn, type SiteId } from '../../base/sites.ts'
import { toMachineKey } from '../../cluster/machine.ts'
import type { Vmid } from '../../cluster/proxmox/types.ts'
import { type CopyStore, createCopyStore } from './copies/store.ts'
import { createProtectionStore, type ProtectionStore } from './protected-backups.ts'
import { createTestStore, type TestStore } from './test-store.ts'

/** The work belongs to a job, named by its id, or to an action that lasts several tasks. */
type Worker = number | symbol

/** The machines that a job shuts down or changes on purpose, by VMID or key. Their services raise no alarm. */
export type MachineWork = {
  /** Until the job ends. It is kept in memory, so each step that needs it calls it. */
  begin(job: Worker, site: SiteId, machine: Vmid | string): void
  /** For all guests of the job, or for one. */
  end(job: Worker, vmid?: Vmid): void
  isOn(site: SiteId, machine: Vmid | string): boolean
}

export type Records = {
  copies: CopyStore
  tests: TestStore
  protections: ProtectionStore
  work: MachineWork
}

export const createRecords = (db: Db): Records => {
  const working = new Map<string, { job: Worker; machine: Vmid | string }>()
  return {
    copies: createCopyStore(db),
    tests: createTestStore(db),
    protections: createProtectionStore(db),
    work: {
      begin: (job, site, machine) =>
        void working.set(keyIn(site, toMachineKey(machine)), { job, machine }),
      end(job, vmid) {
        for (const [ref, one] of working)
          if (one.job === job && (vmid ?? one.machine) === one.machine) working.delete(ref)
      },
      isOn: (site, machine) => working.has(keyIn(site, toMachineKey(machine))),
    },
  }
}
