/** Where the certificate comes from: Jarvis' own authority, the owner's files, or an ACME server. */
import { statSync } from 'node:fs'
import { readTls, type TlsFiles } from '../../base/config/tls.ts'
import { errorText, toAppError } from '../../base/errors.ts'
import type { AcmeCertificate } from './acme/acme-certificate.ts'
import type { PemPair } from './authority.ts'
import type { OwnCertificate } from './own-certificate.ts'

export type CertificateSource = {
  current(): PemPair | undefined
  /** Renews or reads it again if necessary. Never throws; `problem` has the reason of a failure. */
  renew(how?: { now?: boolean }): Promise<void>
  problem(): string | undefined
}

/** `hosts`: what the certificate has to cover now; undefined while https is off. */
export const ownSource = (
  own: OwnCertificate,
  hosts: () => string[] | undefined,
): CertificateSource => {
  let pair: PemPair | undefined
  let problem: string | undefined
  return {
    current: () => pair,
    problem: () => problem,
    async renew() {
      const wanted = hosts()
      try {
        pair = wanted && (await own.ensure(wanted))
        problem = undefined
      } catch (error) {
        problem = errorText(toAppError(error))
      }
    },
  }
}

/** The owner's files. If a changed one cannot be used, the last good certificate stays. */
export const fileSource = (files: TlsFiles): CertificateSource => {
  let pair: PemPair | undefined
  let problem: string | undefined
  let seen = ''
  return {
    current: () => pair,
    problem: () => problem,
    async renew() {
      const state = [files.cert, files.key].map(changedAt).join()
      if (state === seen) return
      seen = state
      const reading = readTls(files)
      const wrong = reading.mistakes?.map(({ text }) => text).join('. ')
      problem = wrong && `${wrong}. The last certificate is still in use.`
      if (!reading.mistakes) pair = { cert: reading.cert, key: reading.key }
    },
  }
}

const changedAt = (path: string): string => {
  const stat = statSync(path, { throwIfNoEntry: false })
  return stat ? `${stat.mtimeMs} ${stat.size} ${stat.ino}` : 'missing'
}

/** Without any certificate, nobody could log in to see why the first order fails. */
export const acmeSource = (
  acme: AcmeCertificate,
  meanwhile: CertificateSource,
): CertificateSource => ({
  current: () => acme.current() ?? meanwhile.current(),
  renew: acme.renew,
  problem() {
    const failure = acme.failure()
    if (!failure) return undefined
    return `${failure.reason} The next attempt is at ${new Date(failure.again).toISOString()}.`
  },
})
