/** Tells which checks can vouch for the update of a guest. */
import { passesWithoutApplication } from '../../cluster/checks/not-found.ts'
import type { CheckState } from '../../cluster/checks/types.ts'
import type { Vmid } from '../../cluster/proxmox/types.ts'
import type { JobSite } from '../steps/types.ts'

/** A check that passes on the 404 of a proxy would also pass after the update has broken its application. */
export const listWitnesses = (site: JobSite, vmid: Vmid): CheckState[] =>
  site.checksOf(vmid).filter((one) => !passesWithoutApplication(one))
