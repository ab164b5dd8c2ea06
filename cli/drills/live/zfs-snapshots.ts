/** Updates, rollbacks and restores of a container on ZFS, beside the real sanoid and syncoid. */
import { paths } from '../../../lib/base/urls.ts'
import { vzdump } from './backups.ts'
import { container } from './guest-faults.ts'
import { demandEnd, request, startJob } from './jobs.ts'
import { NAME } from './ownership.ts'
import { inside } from './service-guest.ts'
import type { LiveDrill, Trial } from './trial.ts'
import { demandVersion, publish, publishPackage, UNIT } from './updates.ts'

type Volume = {
  dataset: string
  /** Each waits for a new minute, because sanoid takes no two snapshots within one. */
  sanoid: string
  syncoid: string
  names(): Promise<string[]>
}

/** Both tools get their own files and their own copy, so that those of the owner play no part. */
const volumeOf = async (t: Trial): Promise<Volume> => {
  const volid = `$(pct config ${t.vmid} | sed -n 's/^rootfs: \\([^,]*\\).*/\\1/p')`
  const dataset = await t.sh(`zfs list -H -o name "$(pvesm path ${volid})"`)
  const copy = `${dataset.replace(/\/[^/]*$/, '')}/${NAME}-copy-${t.vmid}`
  const folder = await t.sh('mktemp -d')
  t.undo.push(() => t.sh(`rm -r ${folder}; zfs destroy -r ${copy} 2>/dev/null || true`))
  await t.sh(
    `cp /usr/share/sanoid/sanoid.defaults.conf ${folder}
    printf '%s\\n' '[${dataset}]' 'frequently = 99' 'frequent_period = 1' 'autosnap = yes' > ${folder}/sanoid.conf`,
  )
  const names = async (): Promise<string[]> =>
    (await t.sh(`zfs list -H -t snapshot -o name ${dataset} | cut -d@ -f2`)).split('\n')
  const count = `$(zfs list -H -t snapshot ${dataset} | grep -c autosnap_ || true)`
  const take = `sanoid --configdir ${folder} --cache-dir ${folder} --run-dir ${folder} --force-update --take-snapshots`
  return {
    dataset,
    sanoid: `before=${count}; for i in $(seq 20); do ${take}; test ${count} = $before || break; sleep 3; done; test ${count} -gt $before`,
    syncoid: `syncoid --quiet --no-privilege-elevation --compress none --recvoptions u ${dataset} ${copy}`,
    names,
  }
}

const drill = (name: string, run: (t: Trial, volume: Volume) => Promise<void>): LiveDrill => ({
  name,
  is: 'fault',
  guest: container('zfs'),
  runs: 'alone',
  whyNot: ({ hasSanoid }) => !hasSanoid && 'needs a ZFS storage, and sanoid with syncoid',
  async run(t) {
    await t.up()
    await run(t, await volumeOf(t))
    t.demand(!(await t.target.holds(`pct config ${t.vmid} | grep -q ^lock:`)), 'a lock is left')
  },
})

const update = (t: Trial): Promise<number> => startJob(t, 'guest_update', { vmids: [t.vmid] })

/** Returns the id of the approval. */
const demandCard = async (t: Trial, tool: string, args: object, said: RegExp): Promise<number> => {
  const approval = await request(t, tool, { vmid: t.vmid, ...args })
  const card = approval ? await t.child.html(paths.approval(approval)) : ''
  t.demand(said.test(card), `the card of ${tool} does not say ${said}`)
  return approval!
}

const [BEGUN, GO_ON] = ['/run/drill-begun', '/run/drill-go-on']

export const zfsSnapshotDrills: LiveDrill[] = [
  drill('zfs-bad-update', async (t, { sanoid, syncoid, names }) => {
    const wait = `touch ${BEGUN}; until [ -e ${GO_ON} ]; do sleep 1; done`
    await publishPackage(t, UNIT, `${wait}; systemctl kill -s KILL drill-app`)
    await t.sh(`${sanoid}; ${syncoid}`)
    const older = (await names()).filter((name) => name.startsWith('autosnap_'))
    const id = await update(t)
    await t.untilNode('the installation begins', inside(t, `test -e ${BEGUN}`))
    await t.sh(`${sanoid}; ${syncoid}; ${inside(t, `touch ${GO_ON}`)}`)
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
  drill('zfs-held-snapshot', async (t, { dataset, names }) => {
    await publishPackage(t, ':', ':')
    await demandEnd(t, await update(t), /is updated/)
    const held = `${dataset}@${(await names()).find((name) => name.startsWith('jarvis-update-'))}`
    await t.sh(`zfs hold ${NAME} ${held}`)
    t.undo.push(() => t.sh(`zfs release ${NAME} ${held}`))
    await publish(t, 3, ':')
    await demandEnd(t, await update(t), /is updated.*stays until the next update.*it is held/)
  }),

  drill('zfs-rollback', async (t, { sanoid, names }) => {
    await t.sh(`pct snapshot ${t.vmid} first; ${inside(t, 'touch /srv/later')}; sleep 1`)
    await t.sh(`pct snapshot ${t.vmid} second`)
    const args = { vmid: t.vmid, snapshot: 'first' }
    const refusal = await request(t, 'guest_rollback', args).catch((error: Error) => error.message)
    t.demand(/in Proxmox: second/.test(`${refusal}`), `the rollback is not refused: ${refusal}`)
    await t.sh(`pct delsnapshot ${t.vmid} second; ${sanoid}`)
    const said = /that Proxmox does not list.*autosnap_/
    await t.child.approve(await demandCard(t, 'guest_rollback', args, said), String(t.vmid))
    await t.untilNode('the rollback', inside(t, 'test ! -e /srv/later'))
    t.demand((await names()).at(-1) === 'first', 'newer snapshots are left')
  }),

  drill('zfs-restore-card', async (t, { dataset, sanoid }) => {
    await t.sh(`${sanoid}; zfs set recordsize=16K com.sun:auto-snapshot=true ${dataset}`)
    await t.sh(`${vzdump(t.vmid, NAME)} --exclude-path /usr --exclude-path /var`)
    const said = /loses for good \d+ ZFS snapshots?.*com.sun:auto-snapshot, recordsize.*new names/
    await demandCard(t, 'guest_restore_over', {}, said)
  }),
]
