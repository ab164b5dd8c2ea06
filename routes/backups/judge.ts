/** Gathers what "Can I get it back?" depends on, for the pages and the chat. */

import { guestRef } from '../../lib/base/sites.ts'
import { type Restorable, restorable } from '../../lib/cluster/backups/restorable.ts'
import type { BackupState } from '../../lib/cluster/state/types.ts'
import { standardOf } from '../../views/panels/backups.ts'
import { extraOf, type PanelContext } from '../cluster/panel-data.ts'
import type { AppContext } from '../context.ts'

export type JudgeContext = PanelContext & Pick<AppContext, 'records' | 'sites'>

/** On a backup server the name of a backup does not tell which storage of which site holds it. */
const identityOf = ({ vmid, last }: BackupState): string | undefined =>
  last && `${vmid} ${last.at} ${last.size}`

/** Takes rows of the snapshot of all sites. */
export const createJudge = (app: JudgeContext): ((state: BackupState) => Restorable) => {
  const snapshot = app.cluster.snapshot()
  const extra = extraOf(app, false)
  const { tests } = app.records
  const owners = new Map<string | undefined, number>()
  for (const identity of snapshot.backups.map(identityOf))
    owners.set(identity, (owners.get(identity) ?? 0) + 1)
  const environments = new Set(
    snapshot.guests.filter((g) => extra.isEnvironment?.(g)).map(guestRef),
  )
  return (state) =>
    restorable(state, {
      ...standardOf(snapshot, state, extra),
      timeZone: extra.timeZone,
      tests: tests.latest(state.site).has(state.vmid) ? tests.of(state.site, state.vmid) : [],
      leftOut: app.sites.of(state.site).inventory.of(state.vmid)?.leftOut,
      isShared: state.last !== undefined && owners.get(identityOf(state))! > 1,
      isEnvironment: environments.has(guestRef(state)),
    })
}
