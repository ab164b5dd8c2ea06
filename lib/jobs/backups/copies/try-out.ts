/** Has the judge weigh a copy, and says what its verdict means for the backup. */

import { AppError } from '../../../base/errors.ts'
import type { CheckState } from '../../../cluster/checks/types.ts'
import type { Vmid } from '../../../cluster/proxmox/types.ts'
import { describeFaults } from '../../judge/faults.ts'
import { weighLooks } from '../../judge/verdict.ts'
import type { JobSite, Step } from '../../steps/types.ts'
import { type CopyProof, type Original, observeCopy } from './observe.ts'
import type { Copy } from './store.ts'

/** Those that have passed once, and name a port or a service of the guest itself. */
export const insideChecks = (
  site: JobSite,
  vmid: Vmid,
  skip: readonly string[] = [],
): CheckState[] =>
  site.checksOf(vmid).filter(({ check, owner, hasPassed }) => {
    const isSkipped = skip.some((name) => name.toLowerCase() === check.name.toLowerCase())
    const isOwn = owner !== undefined || (check.port && check.host === site.addressOf(vmid))
    return hasPassed && !isSkipped && isOwn && check.type !== 'push' && check.type !== 'ping'
  })

/** Why `insideChecks` leaves out all checks of a guest; undefined if it has none, or one can run. */
export const whyUnchecked = (
  site: JobSite,
  vmid: Vmid,
  skip: readonly string[],
): string | undefined => {
  const all = site.checksOf(vmid)
  if (all.length === 0 || insideChecks(site, vmid, skip).length > 0) return undefined
  if (insideChecks(site, vmid).length > 0) return 'its checks were left out'
  if (!all.some(({ hasPassed }) => hasPassed)) return 'none of its checks has passed yet'
  const address = site.addressOf(vmid)
  return address
    ? `no check that has passed names a port of its address ${address}`
    : 'Jarvis does not know the address of the guest'
}

/** The copy has booted, but the checks with these names do not pass in it. */
export class FailedChecks extends AppError {
  readonly checks: readonly string[]
  constructor(text: string, checks: readonly string[], blamesBackup = true) {
    super('failed', text, {
      code: blamesBackup ? 'bad-backup' : undefined,
      next: 'The copy has no network. If that service needs another machine, leave its check out with skip. Otherwise, use another backup.',
    })
    this.checks = checks
  }
}

/**
 * Waits for the copy to boot and its checks to pass, and tells for how long it has then worked. Throws with the code
 * `bad-backup` if they do not pass, and without it if the copy of a restore test is merely slow.
 */
export const tryOut = async (
  site: JobSite,
  step: Step,
  copy: Copy,
  checks: readonly CheckState[],
  original?: Original,
): Promise<CopyProof & { watchedMs: number }> => {
  const observe = await observeCopy(site, step, copy, checks, original)
  const weighed = await weighLooks(site.clock, step, observe, { hasBooted: true })
  const { seen, heldMs, doubt, isCutShort } = weighed
  if (seen.proved) return { ...seen.proved, watchedMs: heldMs + (seen.wastedMs ?? 0) }
  const text = describeFaults(seen.faults)
  if ((doubt || isCutShort) && original)
    throw new AppError(
      'failed',
      `The copy is still starting after 30 minutes (${text}), which says nothing about the backup.`,
      { next: 'Test it again when its node has less to do, or on another node or storage.' },
    )
  const failing = seen.faults.flatMap(({ of }) => of ?? [])
  if (failing.length > 0) throw new FailedChecks(`In the copy, ${text}.`, failing)
  throw new AppError('failed', `In the copy, ${text}.`, { code: 'bad-backup' })
}
