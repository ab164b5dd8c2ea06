/** What is on disk of the server's certificate. Changes nothing, for the checks of `jarvis doctor`. */
import { join } from 'node:path'
import type { Config } from '../../base/config/config.ts'
import { readTls } from '../../base/config/tls.ts'
import type { CertificateKind } from './certificates.ts'
import { readPair } from './pair-file.ts'

export type StoredCertificate = {
  kind: CertificateKind
  /** PEM; undefined if there is none yet. */
  cert?: string | undefined
  /** PEM of Jarvis' own authority. */
  authority?: string | undefined
}

/** Undefined if https is off. Throws `conflict` if a file is damaged. */
export const storedCertificate = ({
  server,
  data,
}: Pick<Config, 'server' | 'data'>): StoredCertificate | undefined => {
  const folder = join(data, 'tls')
  if (server.tls) {
    const reading = readTls(server.tls)
    return { kind: 'files', cert: reading.mistakes ? undefined : reading.cert }
  }
  if (server.acme) return { kind: 'acme', cert: readPair(join(folder, 'acme.pem'))?.cert }
  if (server.https === false) return undefined
  return {
    kind: 'own',
    cert: readPair(join(folder, 'server.pem'))?.cert,
    authority: readPair(join(folder, 'authority.pem'))?.cert,
  }
}
