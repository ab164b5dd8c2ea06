/** `/cluster/backup`: the nightly job, and the guests that it does not cover. */

import type { World } from '../../../world/world.ts'
import { items } from '../../parameters.ts'
import { wrongParameters } from '../../response.ts'
import { type Call, type Kit, type Route, route } from '../../routing.ts'

const audit = ['/', ['Sys.Audit']] as const

export const backupJobRoutes = ({ world }: Kit): Route[] => {
  const notBackedUp = () => {
    const covered = new Set(backupJobs(world).flatMap((job) => items(job.vmid).map(Number)))
    return world.guests
      .filter((g) => !covered.has(g.vmid))
      .map((g) => ({ vmid: g.vmid, type: g.kind, name: g.name }))
  }
  const job = ({ values }: Call) => {
    const found = backupJobs(world).find((j) => j.id === values.id)
    if (!found) throw wrongParameters({ id: `No such job '${values.id}'` })
    return found
  }

  return [
    route('GET', '/cluster/backup', audit, () => backupJobs(world)),
    route('GET', '/cluster/backup/{id}', audit, job),
    route('GET', '/cluster/backup-info/not-backed-up', audit, notBackedUp, { privileged: true }),
  ]
}

/** The nightly job; homeassistant (303) is missing in it on purpose. */
const backupJobs = ({ now, nightly }: World) => {
  const day = 86_400_000
  const at = now()
  const tonight = at - (at % day) + 2 * 3_600_000
  return [
    {
      id: 'backup-nightly',
      type: 'vzdump',
      enabled: 1,
      schedule: '02:00',
      'next-run': Math.floor((tonight > at ? tonight : tonight + day) / 1000),
      storage: 'cluster-backup',
      vmid: nightly.join(','),
      mode: 'snapshot',
      compress: 'zstd',
      'notes-template': '{{guestname}}',
      'prune-backups': { 'keep-daily': '7', 'keep-weekly': '4' },
    },
  ]
}
