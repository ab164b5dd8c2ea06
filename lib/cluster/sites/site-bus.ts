import type { Bus, News } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import { type SiteId, splitKey } from '../../base/sites.ts'

/** The bus as one site sees it: what it emits names the site, and it hears nothing about others. */
export const busOfSite = (bus: Bus<Events>, site: SiteId): Bus<Events> => {
  const own = <Payload extends object>(payload: Payload): Payload | undefined => {
    if (!('target' in payload))
      return (payload as { site?: SiteId }).site === site ? payload : undefined
    const target = splitKey(String(payload.target))
    return target.site === site ? { ...payload, target: target.key } : undefined
  }
  return {
    emit: (kind, payload) => bus.emit(kind, site === undefined ? payload : { ...payload, site }),
    on: (kind, listener) =>
      bus.on(kind, (told) => {
        const payload = own(told)
        if (payload) listener(payload)
      }),
    onAny: (listener) =>
      bus.onAny((news) => {
        const payload = own(news.payload)
        if (payload) listener({ kind: news.kind, payload } as News<Events>)
      }),
  }
}
