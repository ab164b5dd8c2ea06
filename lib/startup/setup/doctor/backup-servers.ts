import type { Clock } from '../../../base/clock.ts'
import type { BackupServerConfig } from '../../../base/config/backup-servers.ts'
import { toAppError } from '../../../base/errors.ts'
import { count } from '../../../base/format.ts'
import { tokenUser } from '../../../base/token-id.ts'
import { createPbs, tokenHeader } from '../../../cluster/pbs/client.ts'
import { readAccess } from '../../../cluster/pbs/poll.ts'
import { roleToRun } from '../../../cluster/pbs/rights.ts'
import { bad, type DoctorFinding, ok, warn } from './finding.ts'

/** Lists nothing inside a datastore, so that no disk spins up. */
export const checkBackupServer = async (
  server: BackupServerConfig,
  clock: Clock,
): Promise<DoctorFinding[]> => {
  const name = `backup server ${server.name}`
  const { id } = server.token
  const pbs = createPbs(server, tokenHeader(server.token), clock)
  try {
    const { version, permissions, missing, listed } = await readAccess(pbs)
    const may = (kind: 'gc' | 'verify') =>
      listed.some(
        ({ store }) => !roleToRun(permissions, { kind, store: `${store}`, namespace: '' }),
      )
    const allowed = may('gc') ? 'may run jobs' : may('verify') ? 'may verify' : 'only reads'
    return [
      ok(
        name,
        `Version ${version}. The token sees ${count(listed.length, 'datastore')} and ${allowed}.`,
      ),
      ...missing.map(({ path, role, hides }) =>
        (path === '/datastore' ? bad : warn)(
          name,
          `The token does not see ${hides}: it lacks ${role} on ${path}.`,
          [tokenUser(id), `'${id}'`]
            .map((who) => `proxmox-backup-manager acl update ${path} ${role} --auth-id ${who}`)
            .join('\n'),
        ),
      ),
    ]
  } catch (thrown) {
    const { kind, message, next } = toAppError(thrown)
    return server.sleeps && kind === 'unreachable'
      ? [
          warn(
            name,
            'It is asleep, so its token was not checked.',
            'Run this again while it is on.',
          ),
        ]
      : [bad(name, message, next)]
  } finally {
    pbs.close()
  }
}
