/** The certificate from an ACME server: kept in the data folder and renewed in its last third. */
import { generateKeyPairSync } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { type Clock, hours } from '../../../base/clock.ts'
import type { AcmeSettings } from '../../../base/config/acme.ts'
import { errorText, toAppError } from '../../../base/errors.ts'
import { writePrivateFile } from '../../../base/private-file.ts'
import type { PemPair } from '../authority.ts'
import { coversHost, factsOf } from '../inspect.ts'
import { type PairFile, readPair, writePair } from '../pair-file.ts'
import { openAcme } from './client.ts'
import type { DnsProvider } from './dns.ts'
import { orderCertificate } from './order.ts'

/** `again`: when the next attempt is due. Times in milliseconds since 1970. */
export type AcmeFailure = { at: number; again: number; count: number; reason: string }

export type AcmeCertificate = {
  current(): PemPair | undefined
  failure(): AcmeFailure | undefined
  /** Orders a certificate if one is due. Never throws; a failed attempt is repeated later. */
  renew(how?: { now?: boolean }): Promise<void>
}

type Options = { folder: string; clock: Clock; settings: AcmeSettings; dns: DnsProvider }

/** Let's Encrypt allows five failed attempts an hour (letsencrypt.org/docs/rate-limits). */
const FIRST_PAUSE_MS = hours(1)
const MAX_PAUSE_MS = hours(24)

export const createAcmeCertificate = ({
  folder,
  clock,
  settings,
  dns,
}: Options): AcmeCertificate => {
  const file = join(folder, 'acme.pem')
  const failureFile = join(folder, 'acme-failure.json')

  const stored = (): PairFile | undefined => {
    try {
      return readPair(file)
    } catch {
      // Damaged: the next attempt replaces it.
      return undefined
    }
  }
  const failure = (): AcmeFailure | undefined => {
    if (!existsSync(failureFile)) return undefined
    try {
      return JSON.parse(readFileSync(failureFile, 'utf8')) as AcmeFailure
    } catch {
      return undefined
    }
  }
  const fail = (thrown: unknown) => {
    const count = (failure()?.count ?? 0) + 1
    const pause = Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS * 2 ** (count - 1))
    const at = clock.now()
    const reason = errorText(toAppError(thrown))
    writePrivateFile(failureFile, JSON.stringify({ at, again: at + pause, count, reason }))
  }
  const order = async () => {
    const acme = await openAcme(settings, { key: accountKey(folder), email: settings.email })
    const pair = await orderCertificate(acme, settings.names, { dns, clock })
    writePair(file, pair, { directory: settings.directory })
    rmSync(failureFile, { force: true })
  }

  return {
    current: stored,
    failure,
    async renew({ now = false } = {}) {
      const waits = (failure()?.again ?? 0) > clock.now()
      if (!isDue(stored(), settings, clock.now()) || (waits && !now)) return
      mkdirSync(folder, { recursive: true, mode: 0o700 })
      await order().catch(fail)
    },
  }
}

/** Also if the names or the server were changed in the configuration. */
const isDue = (pair: PairFile | undefined, { directory, names }: AcmeSettings, now: number) => {
  if (!pair || pair.notes.directory !== directory) return true
  const { names: covered, validFrom, validTo } = factsOf(pair.cert)
  return (
    validTo - now < (validTo - validFrom) / 3 || !names.every((name) => coversHost(covered, name))
  )
}

/** The key of the account, made with the first order. */
const accountKey = (folder: string): string => {
  const file = join(folder, 'acme-account.pem')
  if (existsSync(file)) return readFileSync(file, 'utf8')
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const key = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString()
  writePrivateFile(file, key)
  return key
}
