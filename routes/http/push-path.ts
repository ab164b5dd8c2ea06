/** The path of a push URL holds a secret, and jobs spell it in more than one way. */

export const withoutPushToken = (path: string): string =>
  path.replace(/(\/api\/push\/+)[^/]+/i, '$1***')

/** Uptime Kuma and Healthchecks both accept a slash at the end. */
export const withoutPushSlash = (path: string): string =>
  path.startsWith('/api/push/') && path.endsWith('/') ? path.slice(0, -1) : path
