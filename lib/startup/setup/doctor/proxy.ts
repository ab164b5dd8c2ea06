/** Checks HTTPS through a reverse proxy. Session cookies are marked Secure only behind a trusted one. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { proxyList } from '../../../base/address.ts'
import { days } from '../../../base/clock.ts'
import type { Config } from '../../../base/config/config.ts'
import { inCopy } from '../../../base/db/attachments.ts'
import type { Db } from '../../../base/db/db.ts'
import {
  type LastProxy,
  proxiesAmong,
  readAcceptedHosts,
  readLastProxy,
} from '../../../safety/accounts/accepted-hosts.ts'
import { type DoctorFinding, ok, warn } from './finding.ts'

export type ProxyFacts = { accepted: string[]; last?: LastProxy | undefined }

/** A proxy that no admin has used for this long may be gone. */
const IN_USE_MS = days(30)
const ACCEPT = 'In the browser: Settings, Server, Names and proxies. Or set JARVIS_PROXIES'

export const proxyFactsIn = (db: Db): ProxyFacts => ({
  accepted: proxiesAmong(readAcceptedHosts(db)),
  last: readLastProxy(db),
})

/** A database that is damaged or not yet migrated has a finding of its own. */
export const readProxyFacts = async ({ data }: Config): Promise<ProxyFacts> => {
  const file = join(data, 'jarvis.db')
  const none = { accepted: [] }
  return existsSync(file) ? inCopy(file, proxyFactsIn).catch(() => none) : none
}

/** Undefined if no admin has come through a proxy lately. */
export const checkUsedProxy = (
  configured: string[],
  { accepted, last }: ProxyFacts,
  now: number,
): DoctorFinding | undefined => {
  if (!last || now - last.at > IN_USE_MS) return undefined
  return proxyList([...configured, ...accepted])(last.address)
    ? ok('https', `The proxy at ${last.address} offers it, and session cookies are marked Secure.`)
    : warn(
        'https',
        `Jarvis does not trust the proxy at ${last.address}, so session cookies are not marked Secure.`,
        ACCEPT,
      )
}

/** Only a request shows from which address a proxy comes, so a list of proxies proves nothing. */
export const warnOfUnusedProxy = (
  { url, proxies }: Config['server'],
  { accepted }: ProxyFacts,
): DoctorFinding =>
  proxies.length + accepted.length === 0
    ? warn(
        'https',
        `Jarvis trusts no proxy, so session cookies at ${url} are not marked Secure.`,
        ACCEPT,
      )
    : warn(
        'https',
        'No admin has come through the proxy lately, so it is not known whether session cookies are marked Secure.',
        `Log in at ${url}. If this warning stays, let the proxy send X-Forwarded-Proto`,
      )
