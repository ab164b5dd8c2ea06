/** The list of snapshots, and their deletion. Proxmox lists snapshots only for one guest at a time, so they are read when somebody looks. */

import * as z from 'zod'
import { seconds } from '../../lib/base/clock.ts'
import { encode, moment } from '../../lib/base/output/encode.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { GuestState } from '../../lib/cluster/state/types.ts'
import { type SnapshotsPage, snapshotsPage, snapshotsText } from '../../views/backups/snapshots.ts'
import { actionOutcomes, answerAction, guestArgs, patienceFor } from '../cluster/actions.ts'
import { createReader } from '../cluster/live-reads.ts'
import { actionDone } from '../cluster/schemas.ts'
import type { AppContext } from '../context.ts'
import { next, text } from '../http/fields.ts'
import { pageTypes, route } from '../http/route.ts'

const AT_ONCE = 6
/** After this time, no further guest is asked. */
const PATIENCE_MS = seconds(20)

const readSnapshots = async (app: AppContext): Promise<SnapshotsPage> => {
  const read = createReader(app)
  const page: SnapshotsPage = { now: app.clock.now(), snapshots: [], unread: [] }
  const readGuest = async (guest: GuestState): Promise<void> => {
    const ref = guestRef(guest)
    const label = `${ref} ${guest.name ?? ''}`.trim()
    const mayAsk = guest.condition !== 'unknown' && app.clock.now() - page.now < PATIENCE_MS
    const got = mayAsk
      ? await read((options) => app.proxmox.guests.snapshots(guest, options))
      : undefined
    if (!got?.value) page.unread.push(label)
    for (const { name, description = '', at, vmstate } of got?.value ?? [])
      page.snapshots.push({
        guest: ref,
        label,
        name,
        description,
        at: at && at * 1000,
        hasMemory: Boolean(vmstate),
      })
  }
  const waiting = [...app.cluster.snapshot().guests]
  while (waiting.length > 0) await Promise.all(waiting.splice(0, AT_ONCE).map(readGuest))
  page.snapshots.sort((a, b) => (a.at ?? 0) - (b.at ?? 0))
  return page
}

const snapshotList = () =>
  z.strictObject({
    snapshots: z.array(
      z.strictObject({
        guest: z.string(),
        name: z.string(),
        description: z.string(),
        at: moment().nullable(),
        hasMemory: z.boolean(),
      }),
    ),
    unread: z.array(z.string()).meta({ description: 'Guests that could not be asked.' }),
  })

export const listSnapshots = route(
  {
    method: 'get',
    path: paths.snapshots(),
    scope: 'view',
    summary: 'The snapshots of all guests, the oldest first.',
    response: snapshotList,
    types: pageTypes,
  },
  async ({ c, caller, send }, app) => {
    const page = await app.live.reuse(c, 'snapshots', () => readSnapshots(app))
    return send({
      html: () => snapshotsPage(page, caller.scope !== 'view'),
      text: () => snapshotsText(page),
      json: () => encode(snapshotList, page),
    })
  },
)

export const deleteSnapshot = route(
  {
    method: 'post',
    path: paths.deleteSnapshot(':vmid'),
    scope: 'operate',
    summary: 'Asks to delete a snapshot of a guest.',
    params: { vmid: 'The number of the guest.' },
    body: () => z.strictObject({ snapshot: text(100), next: next() }),
    response: actionDone,
    outcomes: actionOutcomes,
  },
  async ({ c, caller, params, body }, { tools }) => {
    const result = await tools.call({
      tool: 'guest_snapshot_delete',
      args: { ...guestArgs(params.vmid), snapshot: body.snapshot },
      caller,
      waitMs: patienceFor(c),
    })
    return answerAction(c, result, () => '', body.next)
  },
)
