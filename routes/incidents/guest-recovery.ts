/** The restart policy of a guest, and the removal of a stale lock. */
import * as z from 'zod'
import { keyOf, parseKey } from '../../lib/base/keys.ts'
import { paths } from '../../lib/base/urls.ts'
import { findGuest } from '../../lib/cluster/state/find-guest.ts'
import { hasStaleLock } from '../../lib/cluster/state/locks.ts'
import { restartPolicies } from '../../lib/problems/history.ts'
import type { GuestRecovery } from '../../views/incidents/guest-recovery.ts'
import { actionOutcomes, answerAction, patienceFor } from '../cluster/actions.ts'
import { actionDone } from '../cluster/schemas.ts'
import type { AppContext } from '../context.ts'
import { onlyNext } from '../http/fields.ts'
import { guestIn } from '../http/find-or-404.ts'
import { sendJson } from '../http/respond.ts'
import { route } from '../http/route.ts'
import { changed } from '../safety/record-change.ts'

/** Undefined unless the object is a guest. */
export const recoveryOf = (
  { incidents, cluster }: Pick<AppContext, 'incidents' | 'cluster'>,
  object: string,
): GuestRecovery | undefined => {
  const { kind, ref } = parseKey(object)
  const snapshot = cluster.snapshot()
  const guest = kind === 'guest' ? findGuest(snapshot, Number(ref)) : undefined
  if (!guest || guest.template) return undefined
  const isStale = !snapshot.parts.tasks.failure && hasStaleLock(guest, snapshot.tasks)
  return {
    vmid: guest.vmid,
    restartPolicy: incidents.restartPolicies.of(guest.vmid),
    staleLock: isStale ? guest.lock : undefined,
  }
}

const params = { vmid: 'The number of the guest.' }
const policy = () =>
  z.enum(restartPolicies, { error: `expected one of ${restartPolicies.join(', ')}` })
const policyRoute = {
  path: paths.restartPolicy(':vmid'),
  params,
  response: () => z.object({ vmid: z.int(), policy: policy() }),
  outcomes: { 404: 'There is no such guest.' },
}

export const showPolicy = route(
  { ...policyRoute, method: 'get', scope: 'view', summary: 'The restart policy of a guest.' },
  ({ c, params }, { cluster, incidents }) => {
    const { vmid } = guestIn(cluster.snapshot(), params.vmid)
    return sendJson(c, { vmid, policy: incidents.restartPolicies.of(vmid) })
  },
)

export const setPolicy = route(
  {
    ...policyRoute,
    method: 'post',
    scope: 'operate',
    person: 'Only a person decides what Jarvis starts by itself.',
    summary: 'Sets when Jarvis starts a guest again by itself.',
    body: () => z.strictObject({ policy: policy() }),
  },
  ({ c, caller, params, body, done }, app) => {
    const { cluster, incidents } = app
    const { vmid } = guestIn(cluster.snapshot(), params.vmid)
    const before = incidents.restartPolicies.of(vmid)
    incidents.restartPolicies.set(vmid, body.policy, caller.name)
    const target = keyOf('guest', vmid)
    changed(c, app, { key: `restart policy ${target}`, before, after: body.policy, target })
    incidents.check()
    return done(paths.guest(vmid), { json: () => ({ vmid, policy: body.policy }) })
  },
)

export const unlock = route(
  {
    method: 'post',
    path: paths.guestAction(':vmid', 'unlock'),
    scope: 'operate',
    summary: 'Removes a lock that a dead task has left on a guest.',
    params,
    body: onlyNext,
    response: actionDone,
    outcomes: actionOutcomes,
  },
  async ({ c, caller, params, body }, { cluster, tools }) => {
    const { vmid } = guestIn(cluster.snapshot(), params.vmid)
    const waitMs = patienceFor(c)
    const result = await tools.call({ tool: 'guest_unlock', args: { vmid }, caller, waitMs })
    return answerAction(c, result, () => '', body.next ?? paths.guest(vmid))
  },
)
