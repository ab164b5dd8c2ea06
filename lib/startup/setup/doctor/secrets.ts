/** Checks that the secret store can be read and holds what the configuration and the channels need. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Config } from '../../../base/config/config.ts'
import { inCopy } from '../../../base/db/attachments.ts'
import { channelsWithoutSecret } from '../../../incidents/alerts/missing-secrets.ts'
import { storedNames } from '../../../safety/secrets/secrets.ts'
import { bad, type DoctorFinding, ok, warn } from './finding.ts'

export const checkSecrets = async ({ data, secrets }: Config): Promise<DoctorFinding[]> => {
  const stored = storedNames(data)
  const has = (name: string) =>
    stored.includes(name) || secrets.given.some((given) => given.name === name)
  const file = join(data, 'jarvis.db')
  // A broken database is reported by its own finding.
  const channels = existsSync(file)
    ? await inCopy(file, (db) => channelsWithoutSecret(db, has)).catch(() => [])
    : []
  const findings = [
    ...secrets.needed
      .filter((name) => !has(name))
      .map((name) =>
        warn(
          'secrets',
          `The configuration needs ${name}, which is not set.`,
          `jarvis secret set ${name}`,
        ),
      ),
    ...channels.map((text) => bad('secrets', text, 'Open Settings, Alerts.')),
  ]
  return findings.length > 0
    ? findings
    : [ok('secrets', `${stored.length} stored; none is missing.`)]
}
