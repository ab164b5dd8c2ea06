/**
 * Jarvis' own authority and the certificate that it has signed for this server, in two files of the data
 * folder. The certificate is renewed by itself; the authority stays, because devices trust it.
 */
import { X509Certificate } from 'node:crypto'
import { join } from 'node:path'
import { days } from '../../base/clock.ts'
import { createAuthority, issueCertificate, type PemPair } from './authority.ts'
import { coversHost, factsOf } from './inspect.ts'
import { hostNames, isCovered } from './names.ts'
import { readPair, writePair } from './pair-file.ts'

/** `domains`: where it may issue certificates. */
export type Authority = PemPair & { domains: string[] }

export type OwnCertificate = {
  /** Undefined before the first start. Throws `conflict` if the file is damaged. */
  authority(): Authority | undefined
  /** The certificate for these hosts; makes the authority and a new certificate if necessary. */
  ensure(hosts: readonly string[]): Promise<PemPair>
  /** Starts over with a new authority, which no device trusts yet. */
  replace(hosts: readonly string[]): Promise<PemPair>
}

type Options = {
  folder: string
  now: () => number
  /** The name of this machine, for the name of the authority. */
  machine: string
}

const RENEW_BEFORE_MS = days(30)

export const createOwnCertificate = ({ folder, now, machine }: Options): OwnCertificate => {
  const authorityFile = join(folder, 'authority.pem')
  const serverFile = join(folder, 'server.pem')

  const authority = (): Authority | undefined => {
    const stored = readPair(authorityFile)
    return stored && { ...stored, domains: (stored.notes.domains ?? '').split(' ') }
  }
  const create = async (hosts: readonly string[]): Promise<Authority> => {
    // The list of public suffixes is large, and an authority is made only once.
    const { domainsOf } = await import('./domains.ts')
    const domains = domainsOf(hostNames(hosts).dns)
    const pair = await createAuthority({ name: `Jarvis (${machine})`, domains, now: now() })
    writePair(authorityFile, pair, { domains: domains.join(' ') })
    return { ...pair, domains }
  }
  const issue = async (signer: Authority, hosts: readonly string[]): Promise<PemPair> => {
    const pair = await issueCertificate(signer, hostNames(hosts), now())
    writePair(serverFile, pair)
    return pair
  }
  const usable = (): PemPair | undefined => {
    try {
      return readPair(serverFile)
    } catch {
      // A new one is as good: devices trust the authority, not this certificate.
      return undefined
    }
  }

  return {
    authority,
    async ensure(hosts) {
      const signer = authority() ?? (await create(hosts))
      const covered = hosts.filter((host) => isCovered(host, signer.domains))
      const existing = usable()
      return existing && isGood(existing, signer, covered, now())
        ? existing
        : issue(signer, covered)
    },
    async replace(hosts) {
      const signer = await create(hosts)
      return issue(
        signer,
        hosts.filter((host) => isCovered(host, signer.domains)),
      )
    },
  }
}

const isGood = (pair: PemPair, signer: PemPair, hosts: readonly string[], now: number): boolean => {
  const { names, validFrom, validTo } = factsOf(pair.cert)
  const issuer = new X509Certificate(signer.cert)
  const isSigned = new X509Certificate(pair.cert).verify(issuer.publicKey)
  const isCurrent = validFrom <= now && validTo - now > RENEW_BEFORE_MS
  return isSigned && isCurrent && hosts.every((host) => coversHost(names, host))
}
