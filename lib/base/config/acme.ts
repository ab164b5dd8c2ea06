/** Reads the settings for a certificate by ACME. */

import { isIP } from 'node:net'
import { resolve } from 'node:path'
import { readPemFile, whyUnreadable } from '../input/text.ts'
import type { Mistake } from '../yaml/parse-yaml.ts'
import type { FileShape } from './schema.ts'

/** `names`: host names, or `*.home.example.com`. */
export type AcmeSettings = AcmeServer & { names: string[]; email?: string | undefined }

export type AcmeServer = {
  /** URL of its directory. */
  directory: string
  /** PEM of the authority that signed the server's own certificate, if it is a private one. */
  ca?: string | undefined
}

/** `dns`: `cloudflare`, `duckdns` or the absolute path of a program. */
export type AcmeConfig = AcmeSettings & { dns: string }

const PROVIDERS = ['cloudflare', 'duckdns']

/** The secret that a provider needs; undefined for a program. */
export const providerSecret = (dns: string | undefined): string | undefined =>
  dns && PROVIDERS.includes(dns) ? `${dns}-token` : undefined

/** Paths are relative to `base`. Names default to the host names of the server. Adds mistakes. */
export const acmeOf = (
  { acme, tls, url, hosts }: FileShape['server'],
  base: string,
  mistakes: Mistake[],
): AcmeConfig | undefined => {
  if (!acme) return undefined
  const add = (setting: string, text: string, good?: string) =>
    mistakes.push({ path: `server.${setting}`, text, good })
  if (tls) add('acme', 'the certificate is already named by server.tls')
  const own = [...(url ? [new URL(url).hostname] : []), ...hosts]
  const names = acme.names ?? own.filter((name) => name.includes('.') && isIP(name) === 0)
  if (names.length === 0) add('acme.names', 'there is no public host name', '[jarvis.example.com]')
  const isProgram = providerSecret(acme.dns) === undefined
  const ca = acme.ca && readCa(resolve(base, acme.ca), (text) => add('acme.ca', text))
  return {
    ...acme,
    names: [...new Set(names)],
    dns: isProgram ? resolve(base, acme.dns) : acme.dns,
    ca,
  }
}

const readCa = (path: string, fail: (text: string) => void): string | undefined => {
  try {
    return readPemFile(path)
  } catch (error) {
    fail(`${path} ${whyUnreadable(error)}`)
    return undefined
  }
}
