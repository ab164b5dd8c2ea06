/** Checks `server.url` for a path. A proxy that strips it serves the API, so it is no reason not to start. */
import type { Config } from '../../../base/config/config.ts'
import { type DoctorFinding, warn } from './finding.ts'

export const checkPublicUrl = ({ url }: Pick<Config['server'], 'url'>): DoctorFinding[] => {
  const path = url ? new URL(url).pathname : '/'
  if (/^\/+$/.test(path)) return []
  return [
    warn(
      'address',
      `server.url has the path ${path}, but Jarvis cannot be served below a path: its pages, styles and logins will not work there.`,
      'Give Jarvis a host name or port of its own, and remove the path from server.url',
    ),
  ]
}
