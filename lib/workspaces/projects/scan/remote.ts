import type { GitState } from '../types.ts'

const URL_FORM = /^(https?|ssh|git):\/\/(?:.*@)?([\w.-]+)(:\d+)?(\/[\w.~%+/-]*)$/
const SCP_FORM = /^(?:.*@)?([\w.-]+):(?!\/\/)([\w.~+/-]+)$/

/**
 * A remote without user, password and query, each of which can be a token. Undefined for local
 * paths and for forms that are not understood completely.
 */
export const parseRemote = (written: string): GitState['remote'] => {
  if (written.length > 1000 || /[?#].*@/.test(written)) return undefined
  const address = written.replace(/[?#].*/s, '')
  const [, scheme, host, port = '', path] = URL_FORM.exec(address) ?? []
  if (host) return { url: `${scheme}://${host}${port}${path}`, host }
  const [, sshHost, sshPath] = SCP_FORM.exec(address) ?? []
  return sshHost ? { url: `${sshHost}:${sshPath}`, host: sshHost } : undefined
}
