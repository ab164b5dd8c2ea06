/** Named events for some viewers, and those that end their streams. */
import type { Groups } from './audiences.ts'
import type { Audience, Want } from './hub.ts'
import { eventOf, forms } from './messages.ts'
import { parcel } from './shared-buffer.ts'
import { sendAll, type Viewer } from './viewer.ts'

export const createNamedEvents = (groups: Groups) => {
  const owned = (owner: string) => groups.viewers().filter((viewer) => viewer.owner === owner)

  const dismissed = (viewers: Viewer[], event: string, data: string) => {
    for (const viewer of viewers) {
      const isMidLine = [...groups.all()].some((g) => g.isMidLine && g.viewers.has(viewer))
      const start = viewer.form === 'text' && isMidLine ? '\n' : ''
      viewer.send(parcel(`${start}${eventOf(viewer.form, event, data)}`))
      viewer.end()
    }
    return viewers.length
  }

  /** Browsers open six connections per server, and pages need some of them for other requests. */
  const makeRoom = ({ owner, mostOfOwner }: Want) => {
    if (owner === undefined || mostOfOwner === undefined) return
    const theirs = owned(owner).sort((a, b) => a.since - b.since)
    dismissed(theirs.slice(0, Math.max(0, theirs.length - mostOfOwner + 1)), 'crowded', '')
  }

  return {
    makeRoom,
    tell(event: string, data: string, { owner, form: only, except }: Audience = {}) {
      const theirs = groups
        .viewers()
        .filter((v) => (owner === undefined || v.owner === owner) && !except?.(v.owner))
      for (const form of only ? [only] : forms)
        sendAll(
          theirs.filter((v) => v.form === form),
          eventOf(form, event, data),
        )
    },

    dismiss: (owner: string, event: string, data = '') => dismissed(owned(owner), event, data),

    dismissFrom(name: string, event: string) {
      const theirs = [...groups.all()].filter(({ names }) => names.includes(name))
      for (const viewer of theirs.flatMap(({ viewers }) => [...viewers]))
        if (viewer.form === 'text') viewer.end()
        else dismissed([viewer], event, '')
    },
  }
}
