/** Subject and severity of an event. */
import type { News } from '../event-bus.ts'
import { keyOf } from '../keys.ts'
import { keyIn, type SiteId } from '../sites.ts'
import { type Events, type Severity, severities } from './types.ts'

/** `node/Home`, `guest/303`, `storage/Home/local`, `cluster` or `jarvis`. */
export const subjectOf = (news: News<Events>): string =>
  keyIn('site' in news.payload ? news.payload.site : undefined, subjectInSite(news))

const subjectInSite = ({ kind, payload }: News<Events>): string => {
  if ('target' in payload) return payload.target
  if ('vmid' in payload) return keyOf('guest', payload.vmid)
  if ('upid' in payload)
    return /^[1-9]\d{2,8}$/.test(payload.object)
      ? keyOf('guest', payload.object)
      : keyOf('node', payload.node)
  if ('node' in payload) return keyOf('node', payload.node)
  if (kind.startsWith('storage.') && 'id' in payload) return keyOf('storage', payload.id)
  return /^(cluster|quorum)\./.test(kind) ? 'cluster' : 'jarvis'
}

export type Copies = { has(site: SiteId, vmid: number): boolean }

/** The temporary guest of a restore test or a rehearsal is no news: its job reports the result. */
export const isAboutCopy = ({ kind, payload }: News<Events>, copies: Copies): boolean => {
  if (!kind.startsWith('guest.') && !kind.startsWith('task.')) return false
  const { site, vmid, object } = payload as { site?: SiteId; vmid?: number; object?: string }
  return copies.has(site, vmid ?? Number(object))
}

/** The severity of the kind, unless the payload decides. */
export const severityOf = (news: News<Events>): Severity => {
  if (news.kind === 'task.finished') {
    const { outcome } = news.payload
    return outcome === 'ok' || outcome === 'stopped' ? 'info' : 'warn'
  }
  if (news.kind === 'incident.opened') return news.payload.severity
  if (news.kind === 'action.finished') return news.payload.state === 'done' ? 'good' : 'warn'
  if (news.kind === 'job.ended') return news.payload.state === 'done' ? 'good' : 'warn'
  if (news.kind === 'guest.condition') return news.payload.to === 'running' ? 'good' : 'info'
  if (news.kind === 'node.lost' && news.payload.planned) return 'info'
  if (news.kind === 'incident.ended' && news.payload.isClosed) return 'info'
  return severities[news.kind] ?? 'info'
}
