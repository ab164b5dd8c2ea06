/** The restart policy of a guest, and the removal of a stale lock. */

import * as z from 'zod'
import { keyOf, parseKey } from '../../lib/base/keys.ts'
import { guestRef, refIn } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { guestByRef } from '../../lib/cluster/sites/rows.ts'
import { hasStaleLock } from '../../lib/cluster/state/locks.ts'
import { restartPolicies } from '../../lib/cluster/state/past.ts'
import type { GuestRecovery } from '../../views/incidents/guest-recovery.ts'
import { actionOutcomes, answerAction, guestArgs, patienceFor } from '../cluster/actions.ts'
import { actionDone } from '../cluster/schemas.ts'
import type { AppContext } from '../context.ts'
import { onlyNext } from '../http/fields.ts'
import { guestIn } from '../http/find-or-404.ts'
import { sendJson } from '../http/respond.ts'
import { route } from '../http/route.ts'
import { changed } from '../safety/record-change.ts'

/** Undefined unless the object is a guest. */
export const recoveryOf = (
  { incidents, cluster, sites }: Pick<AppContext, 'incidents' | 'cluster' | 'sites'>,
  object: string,
): GuestRecovery | undefined => {
  const { kind, ref } = parseKey(object)
  const guest = kind === 'guest' ? guestByRef(cluster.snapshot(), ref) : undefined
  if (!guest || guest.template) return undefined
  const snapshot = sites.of(guest.site).cluster.snapshot()
  const isStale = !snapshot.parts.tasks.failure && hasStaleLock(guest, snapshot.tasks)
  return {
    vmid: ref,
    restartPolicy: incidents.restartPolicies.of(guest.vmid, guest.site),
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
    const { vmid, site } = guestIn(cluster.snapshot(), params.vmid)
    return sendJson(c, { vmid, policy: incidents.restartPolicies.of(vmid, site) })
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
    const { vmid, site } = guestIn(cluster.snapshot(), params.vmid)
    const before = incidents.restartPolicies.of(vmid, site)
    incidents.restartPolicies.set(vmid, body.policy, caller.name, site)
    const target = keyOf('guest', refIn(site, vmid))
    changed(c, app, { key: `restart policy ${target}`, before, after: body.policy, target })
    incidents.check()
    return done(paths.guest(refIn(site, vmid)), { json: () => ({ vmid, policy: body.policy }) })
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
    const vmid = guestRef(guestIn(cluster.snapshot(), params.vmid))
    const waitMs = patienceFor(c)
    const result = await tools.call({ tool: 'guest_unlock', args: guestArgs(vmid), caller, waitMs })
    return answerAction(c, result, () => '', body.next ?? paths.guest(vmid))
  },
)
