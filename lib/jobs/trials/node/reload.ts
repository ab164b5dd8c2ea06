/** The kind that makes a node use those of its own files that cannot cut it off. */
import { type Area, findArea } from '../../../cluster/changes/node-files.ts'
import { guestScript } from '../../../cluster/machine.ts'
import { DAEMONS } from '../../../cluster/probes/checkup/script.ts'
import { PRELUDE, runScript } from '../run.ts'
import type { PlannedPart, TrialKind, TrialRun } from '../types.ts'

/**
 * Takes the paths. cron reads the tables of users again only when their folder has changed. The services of Proxmox
 * keep the host name that they have started with. In a cluster, only a person may restart pve-cluster.
 */
export const RELOAD = guestScript(
  'node-reload',
  `${PRELUDE}
for path; do
  case $path in
    /etc/hostname)
      was=$(hostname)
      hostname -F /etc/hostname
      [ "$(hostname)" != "$was" ] || continue
      [ -e /etc/corosync/corosync.conf ] || systemctl try-restart pve-cluster || :
      for unit in ${DAEMONS.join(' ')}; do systemctl try-restart "$unit" || :; done ;;
    /etc/fstab) systemctl daemon-reload ;;
    /var/spool/cron/*) touch /var/spool/cron/crontabs
  esac
done
echo end`,
)

const NOTES: Partial<Record<Area, string>> = {
  name: 'If the host name changes, the services of Proxmox restart. Guests keep running.',
  mounts: 'It mounts and unmounts nothing.',
  'next-network': 'The running network does not change.',
  boot: 'This takes effect at the next boot. If you ran update-grub, update-initramfs or proxmox-boot-tool after your edit, run it again.',
  'raw-lines': 'The container gets these lines at its next start.',
}

export const planReload = (paths: string[]): PlannedPart<string[]> => ({
  part: paths,
  title: '',
  summary: [...new Set(paths.flatMap((path) => NOTES[findArea(path)!] ?? []))].join(' '),
  calls: paths.includes('/etc/hostname') ? ['hostname -F /etc/hostname'] : [],
  starts: [],
})

const reload = async (run: TrialRun, paths: string[]): Promise<void> => {
  await runScript(run, RELOAD, paths)
}

export const reloadKind: TrialKind<string[]> = {
  start: reload,
  undo: async () => undefined,
  startAgain: reload,
}
