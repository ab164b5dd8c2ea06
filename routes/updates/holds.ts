/** The held versions for `/updates`, and the button that releases them. */
import * as z from 'zod'
import { paths } from '../../lib/base/urls.ts'
import type { GuestState } from '../../lib/cluster/state/types.ts'
import type { LookStore } from '../../lib/jobs/updates/looks.ts'
import type { Package } from '../../lib/jobs/updates/packages.ts'
import { hasLaterTag, isSuperseded, listHolds } from '../../lib/jobs/versions/packages/holds.ts'
import type { HoldRow } from '../../views/updates/holds.ts'
import { actionOutcomes, answerAction, patienceFor } from '../cluster/actions.ts'
import { actionDone } from '../cluster/schemas.ts'
import { maybe } from '../http/fields.ts'
import { route } from '../http/route.ts'

export const holdSchema = () =>
  z.strictObject({
    vmid: z.int(),
    job: z.int().meta({ description: 'The job that reverted these versions' }),
    since: z.string(),
    versions: z.array(z.strictObject({ name: z.string(), version: z.string() })),
  })

/** `listSeen` returns the versions that wait in the guest, or were installed after a time (ms). */
export const listHoldRows = (
  looks: LookStore,
  { site, vmid, name }: GuestState,
  listSeen: (since: number) => Package[],
): HoldRow[] => {
  const holds = listHolds(looks, { site, vmid }).filter(
    (one) => !isSuperseded(one, listSeen(one.at)) && !hasLaterTag(looks, { site, vmid }, one),
  )
  return [...new Set(holds.map(({ job }) => job))].map((job) => {
    const versions = holds.filter((one) => one.job === job)
    return { site, vmid, label: `${vmid} ${name}`, job, at: versions[0]!.at, versions }
  })
}

export const releaseHold = route(
  {
    method: 'post',
    path: paths.updatesOf('holds'),
    scope: 'operate',
    summary: 'Asks to release the versions that a job has reverted.',
    body: () =>
      z.strictObject({ vmid: z.coerce.number(), job: z.coerce.number(), cluster: maybe(24) }),
    response: actionDone,
    outcomes: actionOutcomes,
  },
  async ({ c, caller, body: { cluster, ...args } }, { tools }) => {
    const result = await tools.call({
      tool: 'guest_version_release',
      args: cluster ? { ...args, cluster } : args,
      caller,
      waitMs: patienceFor(c),
    })
    return answerAction(c, result, () => '', paths.updates())
  },
)
