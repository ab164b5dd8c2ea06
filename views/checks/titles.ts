/** Shows checks as the applications that the household knows, on the wall and on the status page. */
import type { JudgedApplication } from '../../lib/cluster/applications/types.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import type { PanelData } from '../panels/types.ts'
import { type JudgedCheck, judged } from './state.ts'

export type TitledCheck = JudgedCheck & { title: string }

/** Several checks of one application must still be told apart. */
const findTitle = (check: string, application: JudgedApplication | undefined): string => {
  if (!application?.foundName) return check
  const { name, foundName, checks } = application
  if (checks.length === 1) return name
  const isPrefixed = `${check} `.startsWith(`${foundName} `)
  return isPrefixed ? name + check.slice(foundName.length) : `${name} (${check})`
}

/** Stop pauses the checks of an application, whose state is then known all the same. */
export const listTitledChecks = (snapshot: ClusterSnapshot, extra: PanelData): TitledCheck[] => {
  const owners = new Map(
    (extra.applications?.() ?? []).flatMap((one) => one.checks.map((name) => [name, one] as const)),
  )
  return judged(snapshot, extra).map((one) => {
    const application = owners.get(one.check.name)
    // All applications of a guest that is off are stopped, also after a crash.
    const isStopped =
      application?.state === 'stopped' && (!one.guest || one.guest.condition === 'running')
    const is = one.is === 'paused' && isStopped ? 'maintenance' : one.is
    return { ...one, is, title: findTitle(one.check.name, application) }
  })
}
