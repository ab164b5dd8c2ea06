/** Checks the SSH key, the host key and the login of each host; stores a host key on request. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Clock } from '../../../base/clock.ts'
import type { Config } from '../../../base/config/config.ts'
import { type Db, openDb } from '../../../base/db/db.ts'
import { AppError, toAppError } from '../../../base/errors.ts'
import { silentLog } from '../../../base/log.ts'
import { refIn } from '../../../base/sites.ts'
import { missingFor, SANDBOX_CHECK } from '../../../cluster/ssh/check-sandbox.ts'
import type { HostKey, PinnedKey } from '../../../cluster/ssh/host-keys.ts'
import { createIdentity } from '../../../cluster/ssh/identity.ts'
import { createSsh, type Ssh } from '../../../cluster/ssh/ssh.ts'
import { bad, checked, type DoctorFinding, ok, warn } from './finding.ts'
import { checkCommandProbes } from './probes.ts'

const NEEDS_SSH =
  'Jarvis needs SSH to find out why a service is down, for most repairs, and for updates, temperatures and terminals.'

export const checkSsh = async (config: Config, clock: Clock): Promise<DoctorFinding[]> => {
  const { hosts, identity } = config.ssh
  if (hosts.length === 0) return []
  if (!identity.keyFile && !identity.agent)
    return [
      warn(
        'ssh',
        `There is no SSH key. ${NEEDS_SSH}`,
        'Create one at /settings/ssh. Or run ssh-keygen -t ed25519 -f secrets/ssh_key and add this to jarvis.yaml: ssh: { keyFile: secrets/ssh_key }',
      ),
    ]
  if (!existsSync(databaseFile(config)))
    return [ok('ssh', 'Not checked: there is no database yet. The first start creates it.')]
  return withSsh(config, clock, async (ssh) => {
    const all = await Promise.all(
      hosts.map(({ name }) => checked(`${name} ssh`, () => checkHost(name, ssh, config))),
    )
    return all.flat()
  })
}

const checkHost = async (
  name: string,
  ssh: Ssh,
  config: Config,
): Promise<DoctorFinding | DoctorFinding[]> => {
  try {
    const { code, stderr } = await ssh.exec(name, ['true'])
    const roles = {
      isNode: config.clusters.some(({ id, nodes }) =>
        nodes.some((n) => refIn(id, n.name) === name),
      ),
      hasContainers: config.containers.hosts.some((h) => h.toLowerCase() === name.toLowerCase()),
    }
    if (code === 0)
      return [await checkSandbox(name, ssh), ...(await checkCommandProbes(ssh, name, roles))]
    return bad(`${name} ssh`, `Login works, but commands fail: ${stderr.trim() || 'no shell'}.`)
  } catch (error) {
    const { kind, message, next, details } = toAppError(error)
    const isNewKey = details?.shown !== undefined && details.accepted === undefined
    const text = `${message} ${NEEDS_SSH}`
    // A host that is off is only a warning; a changed host key is an error.
    return kind === 'unreachable' || kind === 'timeout' || isNewKey
      ? warn(`${name} ssh`, text, next)
      : bad(`${name} ssh`, text, next)
  }
}

const checkSandbox = async (name: string, ssh: Ssh): Promise<DoctorFinding> => {
  const login = `Login as ${ssh.host(name).user} works`
  const missing = missingFor(await ssh.exec(name, SANDBOX_CHECK))
  if (!missing) return ok(`${name} ssh`, `${login}. Read-only commands run isolated.`)
  return warn(
    `${name} ssh`,
    `${login}, but the host cannot isolate read-only commands, because ${missing.why}. Most of them need your approval there.`,
    missing.next,
  )
}

export type HostKeyChange = { host: string; shown: HostKey; accepted?: PinnedKey | undefined }

/**
 * Reads the key of a host and stores it if `agrees` returns true for the old and new key. Works
 * beside a running server, which reads stored keys at its next connection. Throws if the host
 * cannot be reached.
 */
export const acceptHostKey = async (
  config: Config,
  clock: Clock,
  name: string,
  confirm: (change: HostKeyChange) => Promise<boolean>,
): Promise<HostKeyChange & { stored: boolean }> => {
  if (!existsSync(databaseFile(config)))
    throw new AppError('conflict', 'There is no database yet to store the key in.', {
      next: 'Start Jarvis once: jarvis serve',
    })
  return withSsh(config, clock, async (ssh) => {
    const { name: host } = ssh.host(name)
    const { shown, accepted } = await ssh.readHostKey(host)
    const change = { host, shown, accepted }
    const stored = accepted?.fingerprint !== shown.fingerprint && (await confirm(change))
    if (stored) ssh.accept(host, shown, 'the command line')
    return { ...change, stored }
  })
}

const databaseFile = (config: Config) => join(config.data, 'jarvis.db')

/** With the host keys that the installation has confirmed. */
export const withSsh = async <T>(
  config: Config,
  clock: Clock,
  work: (ssh: Ssh) => Promise<T>,
): Promise<T> => {
  const { hosts, identity } = config.ssh
  const db: Db = await openDb(databaseFile(config))
  const ssh = createSsh({
    hosts: () => hosts,
    identity: createIdentity(identity),
    db,
    clock,
    log: silentLog,
  })
  try {
    if (!db.first("select 1 from sqlite_master where name = 'ssh_host_keys'"))
      throw new AppError('conflict', 'The database has an older schema than this program.', {
        next: 'Start Jarvis once: jarvis serve',
      })
    return await work(ssh)
  } finally {
    ssh.closeAll()
    db.close()
  }
}
