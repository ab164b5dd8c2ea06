/** Begins or ends announced work on a guest, for the button and for the tool. */
import { keyOf } from '../../lib/base/keys.ts'
import { type GuestWork, workText } from '../../views/incidents/work.ts'
import type { RouteServices } from '../context.ts'

export const readWork = (
  { presence }: Pick<RouteServices, 'presence'>,
  vmid: string,
): GuestWork => ({
  vmid,
  announced: presence.announcements.of(keyOf('guest', vmid)),
})

/** With `ms` 0, it ends the announcement. */
export const announceWork = (app: RouteServices, vmid: string, ms: number, by: string): void => {
  const { presence, incidents, clock } = app
  const target = keyOf('guest', vmid)
  const before = readWork(app, vmid)
  if (ms > 0) presence.announcements.set(target, { until: clock.now() + ms, madeBy: by })
  else presence.announcements.end(target)
  const work = readWork(app, vmid)
  if (before.announced?.until === work.announced?.until) return
  const note =
    ms > 0 ? workText(work, app.config.timeZone) : `${by} has finished working on this guest.`
  for (const { id } of incidents.active().filter(({ object }) => object === target)) {
    // The sentence names the person already.
    incidents.note(id, note, 'Jarvis')
    app.runbooks.reviewStep(id)
  }
}
