/** Updates of a container on ZFS, while other tools and the owner take and hold snapshots. */
import { quote } from '../../../lib/cluster/ssh/command.ts'
import { container } from '../guest-faults.ts'
import { demandEnd, watchTasks } from '../jobs.ts'
import { NAME } from '../ownership.ts'
import { folderOf } from '../pool.ts'
import type { LiveDrill } from '../trial.ts'
import { demandVersion, publish, publishPackage } from '../updates.ts'
import {
  besideSanoid,
  demandCard,
  duringInstallation,
  publishBadPackage,
  update,
  WAIT,
} from './volume.ts'

export const zfsUpdateDrills: LiveDrill[] = [
  besideSanoid('zfs-bad-update', async (t, { sanoid, syncoid, names }) => {
    await publishBadPackage(t)
    await t.sh(`${sanoid}; ${syncoid}`)
    const older = (await names()).filter((name) => name.startsWith('autosnap_'))
    const id = await update(t)
    await duringInstallation(t, `${sanoid}; ${syncoid}`)
    await demandEnd(t, id, /rolled back.*works again.*a replication may need it/)
    await demandVersion(t, 1)
    const left = await names()
    t.demand(
      older.every((name) => left.includes(name)),
      `older snapshots are lost; left are ${left}`,
    )
    // It fails unless both sides still have a snapshot in common.
    await t.sh(syncoid)
  }),

  // Without a check, the snapshot of an update stays until the next one.
  besideSanoid('zfs-held-snapshot', async (t, { dataset, names }) => {
    const hold = async (): Promise<string> => {
      const held = `${dataset}@${(await names()).findLast((name) => name.startsWith('jarvis-update-'))}`
      t.undo.push(() => t.target.holds(`zfs release ${NAME} ${held}`))
      return `zfs hold ${NAME} ${held}`
    }
    await publishPackage(t, ':', ':')
    await demandEnd(t, await update(t), /is updated/)
    await t.sh(await hold())
    await publish(t, 3, ':')
    await demandEnd(t, await update(t), /is updated.*cannot be deleted yet.*it is held/)

    // The task waits for the lock of the configuration, so this hold comes after Jarvis has looked.
    const deletions = await watchTasks(t, 'vzdelsnapshot')
    const late = `for i in $(seq 600); do ${deletions.begun} && break; sleep 0.5; done; ${await hold()}`
    await publish(t, 4, WAIT)
    const id = await update(t)
    await duringInstallation(
      t,
      `setsid -f flock /run/lock/lxc/pve-config-${t.vmid}.lock sh -c ${quote(late)} >/dev/null 2>&1`,
    )
    await demandEnd(t, id, /is updated.*cannot be deleted yet.*zfs error/)
  }),

  besideSanoid('zfs-snapshot-of-owner', async (t) => {
    await publishBadPackage(t)
    const id = await update(t)
    await duringInstallation(t, `pct snapshot ${t.vmid} mine`)
    const { text } = await demandEnd(t, id, /mine/)
    t.demand(!/is rolled back|works again/.test(text!), `the job says: ${text}`)
    const { nextStep } = await t.noticed('job.failed', { on: [`job/${id}`, t.object] })
    t.demand(/[Dd]elete.*mine|mine.*[Dd]elete/.test(nextStep), `its incident says: ${nextStep}`)
    await t.sh(`pct listsnapshot ${t.vmid} | grep -q mine; pct delsnapshot ${t.vmid} mine`)
  }),

  besideSanoid(
    'zfs-bind-mount',
    async (t, { sanoid }) => {
      const shared = `${folderOf(NAME)}/shared`
      await t.down()
      await t.sh(`${sanoid}; mkdir -p ${shared}; pct set ${t.vmid} --mp0 ${shared},mp=/mnt/shared`)
      await t.up()
      await publishBadPackage(t)
      const args = { vmids: [t.vmid], saveTo: NAME }
      await demandCard(t, 'guest_update', args, /\d+ ZFS snapshots? that Proxmox does not list/)
      const id = await update(t)
      await duringInstallation(t, ':')
      await demandEnd(t, id, /rolled back.*works again.*shared/)
      await demandVersion(t, 1)
    },
    container('bind'),
  ),

  // ZFS takes one snapshot of a volume per transaction, so ten volumes get there ten times as fast.
  besideSanoid(
    'zfs-many-snapshots',
    async (t, { dataset, sanoid }) => {
      const mounts = Array.from(
        { length: 9 },
        (_, i) => `--mp${i} ${t.site.storage}:1,mp=/data${i}`,
      )
      await t.down()
      await t.sh(`pct set ${t.vmid} ${mounts.join(' ')}`)
      await t.up()
      const volumes = `$(seq -f ${dataset.replace(/\d+$/, '')}%g@many_$i 0 9)`
      for (let first = 1; first <= 1000; first += 100)
        await t.sh(`for i in $(seq ${first} ${first + 99}); do zfs snapshot ${volumes}; done`)
      await publishBadPackage(t)
      const id = await update(t)
      await duringInstallation(t, sanoid)
      await demandEnd(t, id, /rolled back.*works again/)
      const left = await t.sh(`zfs list -H -t snapshot -o name | grep -c '${t.vmid}.*@many_'`)
      t.demand(left === '10000', `${left} of the older snapshots are left`)
    },
    container('many'),
  ),
]
