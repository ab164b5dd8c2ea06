/** `backupServers` of jarvis.yaml, with their secrets and certificates read. */
import { dirname } from 'node:path'
import { type HostAndPort, PBS_PORT, parsePlace } from '../address.ts'
import { readCa, readTokenSecret } from './cluster.ts'
import type { Token } from './connections.ts'
import type { FileReading } from './yaml-file.ts'

export type BackupServerConfig = {
  name: string
  place: HostAndPort
  /** With neither of the two, the CAs of the system verify it. */
  fingerprint?: string | undefined
  ca?: string | undefined
  token: Token
  /** It is often off, so silence is no problem. */
  sleeps: boolean
}

/** Adds mistakes to `reading`. */
export const backupServersOf = (
  reading: FileReading,
  file: string,
  env: Record<string, string | undefined>,
): BackupServerConfig[] =>
  (reading.shape?.backupServers ?? []).map(({ name, address, token, ...rest }, i, all) => {
    const at = ['backupServers', i]
    const base = dirname(file)
    const ca = rest.ca === undefined ? undefined : readCa(rest.ca, { at }, base, reading)
    const variable = `JARVIS_PBS_TOKEN_${name.replaceAll('-', '_').toUpperCase()}`
    const source = { at: [...at, 'token'], variable, example: `pbs-${name}` }
    const secret = readTokenSecret(token, source, base, env, reading)
    reading.mistakes.push(...(ca?.mistakes ?? []), ...secret.mistakes)
    if (all.findIndex((other) => other.name === name) < i)
      reading.mistakes.push({
        line: reading.where(at),
        path: `${at.join('.')}.name`,
        text: `the name ${name} is already used`,
      })
    return {
      ...rest,
      name,
      place: parsePlace(address, PBS_PORT)!,
      ca: ca?.value,
      token: { id: token.id, secret: secret.value ?? '' },
    }
  })
