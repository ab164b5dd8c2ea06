import type { OnStop } from '../../base/cleanup.ts'
import { seconds } from '../../base/clock.ts'
import { openKnownSecrets } from '../../base/mask/mask.ts'
import { type BackupServers, createBackupServers } from '../../cluster/pbs/servers.ts'
import type { Needs } from './services.ts'

/** They are polled after `start()`. */
export const openBackupServers = (
  { config, clock, machines, sites }: Needs<'config' | 'clock' | 'machines' | 'sites'>,
  onStop: OnStop,
): BackupServers => {
  const { backupServers = [] } = machines
  const secrets = openKnownSecrets()
  secrets.add(backupServers.map(({ token }) => token.secret))
  onStop(secrets.close)
  const servers = createBackupServers(backupServers, {
    clock,
    // A fault of the demo should show while its visitor waits.
    everyMs: seconds(config.mode === 'lab' ? 15 : 60),
    onPolled: () => sites.all[0]?.cluster.lookAgain(),
  })
  for (const { cluster } of sites.all) cluster.knowBackupServers(servers.list)
  onStop(() => servers.close())
  return servers
}
