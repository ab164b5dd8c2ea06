/** The updates on probation for `/updates`, and their buttons. */
import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import type { SiteId } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { revertOf, rollbackOf } from '../../lib/incidents/repairs/guest.ts'
import { deriveState, PROBATION_STATES } from '../../lib/jobs/updates/probation/state.ts'
import { endOf, keepsOldImages } from '../../lib/jobs/updates/probation/store.ts'
import type { ClusterJobs } from '../../lib/tools/cluster-jobs.ts'
import type { ProbationRow } from '../../views/updates/probations.ts'
import { actionOutcomes, answerAction, patienceFor } from '../cluster/actions.ts'
import { actionDone } from '../cluster/schemas.ts'
import { route } from '../http/route.ts'

export const probationSchema = () =>
  z.strictObject({
    id: z.string(),
    vmid: z.int(),
    job: z.int(),
    state: z.enum(PROBATION_STATES),
    since: z.string(),
    until: z.string(),
    snapshot: z.string().nullable(),
    backup: z.string().nullable(),
    held: z.boolean().meta({ description: 'No schedule installs its versions elsewhere' }),
    oldImages: z.enum(['kept', 'running']).nullable(),
  })

export const probationsIn = (
  { probations, jobs, isSuspected }: ClusterJobs,
  site: SiteId,
): ProbationRow[] =>
  probations
    .all()
    .filter((one) => one.site === site && jobs.find(one.job)?.state !== 'running')
    .map((one) => ({
      ...one,
      state: deriveState(one, isSuspected(one)),
      until: endOf(one),
      keepsImages: keepsOldImages(one),
    }))

export const endProbation = route(
  {
    method: 'post',
    path: paths.updatesOf('probations'),
    scope: 'operate',
    summary:
      'Asks to go back to the old images, to roll back an update, or to end the probations of its guest.',
    body: () =>
      z.strictObject({ id: z.string().max(64), verb: z.enum(['roll-back', 'accept', 'revert']) }),
    response: actionDone,
    outcomes: actionOutcomes,
  },
  async ({ c, caller, body: { id, verb } }, { clusterJobs, tools }) => {
    const probation = clusterJobs.probations.all().find(({ run }) => run === id)
    if (!probation) throw new AppError('not-found', 'This update is no longer on probation.')
    const { vmid, site, snapshot, backup, isRolledBack } = probation
    if (verb === 'roll-back' && (isRolledBack || (!snapshot && !backup)))
      throw new AppError('conflict', 'This update can no longer be rolled back.')
    const { tool, args } = {
      accept: { tool: 'guest_update_accept', args: { vmid } },
      revert: revertOf(probation),
      'roll-back': rollbackOf(probation),
    }[verb]
    const result = await tools.call({
      tool,
      args: site ? { ...args, cluster: site } : args,
      caller,
      waitMs: patienceFor(c),
    })
    return answerAction(c, result, () => '', paths.updates())
  },
)
