/** Rollbacks and restores on ZFS that the owner asks for. */
import { paths } from '../../../lib/base/urls.ts'
import { vzdump } from '../backups.ts'
import { machine } from '../guest-faults.ts'
import { demandEnd, startJob, watchTasks } from '../jobs.ts'
import { NAME } from '../ownership.ts'
import { diskOf } from '../pool.ts'
import { inside } from '../service-guest.ts'
import type { LiveDrill, Trial } from '../trial.ts'
import {
  besideSanoid,
  datasetOf,
  demandCard,
  demandRefusal,
  demandUnlocked,
  needsSanoid,
  volumeOf,
} from './volume.ts'

const LATER = '/srv/later'

/** Returns what Jarvis says of its outcome. */
const rollBack = async (t: Trial, snapshot: string, said = /./): Promise<string> => {
  const id = await demandCard(t, 'guest_rollback', { vmid: t.vmid, snapshot, backUp: false }, said)
  await t.child.approve(id, String(t.vmid))
  return t.until('the rollback ends', async () => {
    await t.pause(1500)
    const page = await t.child.html(paths.approval(id))
    return /[^>]*(?:is back at the snapshot \S+ and is|is not rolled back)[^<]*/.exec(page)?.[0]
  })
}

const demandBack = (t: Trial, said: string): void =>
  t.demand(/is back at the snapshot \S+ and is running/.test(said), `Jarvis says: ${said}`)

const rollBackZvol = async (t: Trial): Promise<void> => {
  await t.sh(`qm set ${t.vmid} --virtio0 ${t.site.storage}:0.0625`)
  const { dataset, sanoid, names } = await volumeOf(t)
  const disk = `/dev/zvol/${dataset}`
  const checksum = `dd if=${disk} bs=1M iflag=direct status=none | sha256sum`
  await t.sh(
    `dd if=${diskOf(t.guest)} of=${disk} bs=4k count=1 conv=fsync; qm snapshot ${t.vmid} first`,
  )
  const before = await t.sh(checksum)
  await t.sh(`echo later | dd of=${disk} bs=4k seek=8 conv=fsync; ${sanoid}`)
  await t.up()
  demandBack(t, await rollBack(t, 'first', /that Proxmox does not list.*autosnap_/))
  t.demand((await t.sh(checksum)) === before, 'the disk differs from the snapshot')
  t.demand((await names()).at(-1) === 'first', 'newer snapshots are left')
  await demandUnlocked(t)
}

export const zfsRollbackDrills: LiveDrill[] = [
  besideSanoid('zfs-rollback', async (t, { sanoid, names }) => {
    await t.sh(`pct snapshot ${t.vmid} first; ${inside(t, `touch ${LATER}`)}; sleep 1`)
    await t.sh(`pct snapshot ${t.vmid} second`)
    const args = { vmid: t.vmid, snapshot: 'first' }
    await demandRefusal(t, 'guest_rollback', args, /in Proxmox: second/)
    await t.sh(`pct delsnapshot ${t.vmid} second; ${sanoid}`)
    demandBack(t, await rollBack(t, 'first', /that Proxmox does not list.*autosnap_/))
    await t.sh(inside(t, `test ! -e ${LATER}`))
    t.demand((await names()).at(-1) === 'first', 'newer snapshots are left')
  }),

  // A running replication holds the same lock, and Proxmox waits only 10 s for it.
  besideSanoid('zfs-rollback-fails', async (t) => {
    await t.sh(`pct snapshot ${t.vmid} blocked; ${inside(t, `touch ${LATER}`)}`)
    t.undo.push(() => t.target.holds(`systemctl stop ${NAME}-backup`))
    await t.sh(
      `systemd-run --collect --unit ${NAME}-backup flock /var/lock/pve-manager/pve-migrate-${t.vmid} sleep 1h`,
    )
    const said = await rollBack(t, 'blocked')
    t.demand(/is not rolled back/.test(said), `Jarvis says: ${said}`)
    await t.sh(inside(t, `test -e ${LATER}`))
  }),

  besideSanoid('zfs-snapshot-in-rollback', async (t, { dataset }) => {
    await t.sh(`pct snapshot ${t.vmid} raced; ${inside(t, `touch ${LATER}-raced`)}`)
    const rollbacks = await watchTasks(t, 'vzrollback')
    await t.sh(
      `setsid -f sh -c 'lxc-wait -n ${t.vmid} -s "STOPPING|STOPPED" -t 600 && zfs snapshot ${dataset}@late' >/dev/null 2>&1`,
    )
    const since = t.clock.now()
    demandBack(t, await rollBack(t, 'raced'))
    // The first task has really failed, so Jarvis may report that task.
    const alarm = t.seen.incidents.find(
      ({ at, object, kind }) => at >= since && object === t.object && kind.startsWith('guest.'),
    )
    t.demand(!alarm, `false incident: ${alarm?.says}`)
    await t.sh(inside(t, `test ! -e ${LATER}-raced`))
    t.demand((await rollbacks.count()) === 2, 'the snapshot has not blocked exactly one rollback')
  }),

  besideSanoid('zfs-restore-over', async (t, { dataset, sanoid }) => {
    await t.sh(`${sanoid}; zfs set recordsize=16K com.sun:auto-snapshot=true ${dataset}`)
    await t.sh(`${vzdump(t.vmid, NAME)}; ${inside(t, `touch ${LATER}-restored`)}`)
    const args = { vmid: t.vmid, saveTo: NAME }
    const said = /loses for good \d+ ZFS snapshots?.*com.sun:auto-snapshot, recordsize.*new names/
    await demandCard(t, 'guest_restore_over', args, said)
    await demandEnd(t, await startJob(t, 'guest_restore_over', args), /is restored/)
    await t.sh(inside(t, `test ! -e ${LATER}-restored`))
    // The card must not frighten either: all that it names is really lost.
    const restored = await datasetOf(t)
    t.demand(restored !== dataset, 'the volume has kept its name')
    await t.sh(`test -z "$(zfs list -H -t snapshot ${restored})"
      test -z "$(zfs get -H -s local,received recordsize,com.sun:auto-snapshot ${restored})"`)
  }),

  {
    name: 'zfs-zvol-rollback',
    is: 'fault',
    guest: machine('zvol'),
    runs: 'alone',
    whyNot: needsSanoid,
    run: rollBackZvol,
  },
]
