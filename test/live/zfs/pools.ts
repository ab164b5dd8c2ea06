/** ZFS pools that get worse, vanish or fill up. */
import { minutes } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { addRunning } from '../cluster-drill.ts'
import { container } from '../guest-faults.ts'
import { request } from '../jobs.ts'
import { NAME } from '../ownership.ts'
import { inside } from '../service-guest.ts'
import type { LiveDrill, Trial } from '../trial.ts'
import { demandRefusal } from './volume.ts'

const drill = (name: string, run: LiveDrill['run']): LiveDrill => ({
  name,
  is: 'fault',
  guest: container('zfs'),
  runs: 'alone',
  touchesNode: true,
  whyNot: ({ isOnZfs }) => !isOnZfs && 'needs a ZFS storage',
  run,
})

/** Pools are read every five minutes, and at each start. So each state is also judged after a restart. */
const restart = async (t: Trial): Promise<void> => {
  await t.child.kill()
  await t.child.start()
}

const expect = async (t: Trial, kind: string, says: RegExp): Promise<number> => {
  await restart(t)
  const { id } = await t.noticed(kind, { says, on: [`node/${t.target.node}`] })
  await t.alerted()
  return id
}

const DISKS = ['a', 'b', 'c', 'd'].map((letter) => `${NAME}-${letter}`)
const pathOf = (disk: string | undefined): string => `/dev/mapper/${disk}`
const DISK_SECTORS = 262_144

/** Its disks are files behind device-mapper, which can make them fail. Returns the script that sets that. */
const addPool = async (t: Trial, layout: 'mirror' | 'raidz') => {
  // The incidents of an earlier drill must not pass for those of this pool.
  const pool = `${NAME}-${t.takeVmid()}`
  const members = DISKS.slice(0, layout === 'mirror' ? 2 : 3).map(pathOf)
  const folder = await t.sh('mktemp -d')
  const each = (script: string): string => `for disk in ${DISKS.join(' ')}; do ${script}; done`
  const linear = `linear $(cat ${folder}/$disk.loop) 0`
  const setDisks = (target: string): string =>
    each(`dmsetup load $disk --table "0 ${DISK_SECTORS} ${target}"; dmsetup resume $disk`)
  t.undo.push(() =>
    t.sh(`${setDisks(linear)}; zpool clear ${pool} || true; zpool destroy ${pool} || true
      ${each(`dmsetup remove --retry $disk; losetup -d $(cat ${folder}/$disk.loop)`)}; rm -r ${folder}`),
  )
  await t.sh(`${each(`truncate -s 128M ${folder}/$disk; losetup -f --show ${folder}/$disk > ${folder}/$disk.loop
    dmsetup create $disk --table "0 ${DISK_SECTORS} ${linear}"`)}; dmsetup mknodes
    zpool create -o cachefile=none -m ${folder}/data ${pool} ${layout} ${members.join(' ')}
    head -c 30M /dev/urandom > ${folder}/data/file; zpool sync ${pool}`)
  return {
    pool,
    each,
    fail: setDisks('error'),
    reconnect: setDisks(linear),
    data: `${folder}/data`,
  }
}

const suspend = async (t: Trial, pool: string, fail: string, data: string): Promise<void> => {
  await t.cause(
    `${fail}; setsid -f sh -c 'date > ${data}/late; zpool sync ${pool}' >/dev/null 2>&1`,
  )
  await t.untilNode('the pool is suspended', `grep -q SUSPENDED /proc/spl/kstat/zfs/${pool}/state`)
}

const worsens = async (t: Trial): Promise<void> => {
  const { pool, each, fail, reconnect, data } = await addPool(t, 'mirror')
  const overwrite = each(
    'for mib in $(seq 6 3 120); do dd if=/dev/urandom of=/dev/mapper/$disk bs=4k seek=$((mib * 256 + 100)) count=1 conv=fsync; done',
  )
  await t.cause(`${overwrite}; zpool scrub -w ${pool}`)
  await t.sh(`zpool status ${pool} | grep -E '^errors: [0-9]+ data errors'`)
  const ids = [await expect(t, 'pool.errors', /damaged data/)]

  await t.cause(`zpool offline ${pool} ${DISKS[1]}`)
  ids.push(await expect(t, 'pool.degraded', new RegExp(`${DISKS[1]} is not online`)))

  await suspend(t, pool, fail, data)
  ids.push(await expect(t, 'pool.suspended', /suspended/))

  await t.cause(`${reconnect}; zpool clear ${pool}; zpool sync ${pool}; zpool export ${pool}`)
  await expect(t, 'pool.missing', /is missing/)
  const recovery = t.seen.alerts.find((a) => a.topic === 'over' && ids.includes(a.incident ?? 0))
  t.demand(!recovery, `false alert: ${recovery?.subject}`)
}

/** Those of pvestatd are not caused by Jarvis. */
const WAITING_COMMANDS = `for pid in $(pgrep -x 'zfs|zpool'); do grep -q pvestatd /proc/$pid/cgroup || ps -o args= $pid; done | grep -v 'zpool sync' || true`

/** The pool of a storage stops under a running container. Jarvis must go on working, and leave it alone. */
const suspendsStorage = async (t: Trial): Promise<void> => {
  const { pool, fail, reconnect, data } = await addPool(t, 'mirror')
  await t.sh(`pvesm add zfspool ${pool} --pool ${pool} --nodes ${t.target.node}`)
  t.undo.push(() => t.sh(`${reconnect}; zpool clear ${pool}; pvesm remove ${pool}`))
  const options = { mp0: `${pool}:0.015625,mp=/data` }
  const guest = await addRunning(t, { ...container('suspended'), options })
  await t.sh(`pct snapshot ${guest.vmid} first`)
  t.undo.push(() => t.sh(`${reconnect}; zpool clear ${pool}`))
  await suspend(t, pool, fail, data)
  await expect(t, 'pool.suspended', /suspended/)
  for (let round = 0; round < 3; round++) {
    const args = { vmid: guest.vmid, snapshot: 'first' }
    await demandRefusal(t, 'guest_rollback', args, /suspended or missing/)
    await t.pause(minutes(1))
  }
  const waiting = await t.sh(WAITING_COMMANDS)
  t.demand(waiting === '', `these commands of ZFS hang: ${waiting}`)
  t.demand(!t.seen.open.some(({ kind }) => kind === 'node.api'), 'the API no longer answers')
}

const HOLDS_RESILVER = '/sys/module/zfs/parameters/zfs_scan_suspend_progress'

/** A raidz that is no storage loses a disk, gets a new one, and then fills up. */
const resilvers = async (t: Trial): Promise<void> => {
  const { pool, data } = await addPool(t, 'raidz')
  const [, lost, , spare] = DISKS
  await t.cause(`zpool offline -f ${pool} ${lost}`)
  const id = await expect(t, 'pool.degraded', new RegExp(`${lost} is not online`))

  t.undo.push(() => t.sh(`echo 0 > ${HOLDS_RESILVER}`))
  await t.sh(`echo 1 > ${HOLDS_RESILVER}; zpool replace ${pool} ${lost} ${pathOf(spare)}`)
  await restart(t)
  const isResilvering = () =>
    t.seen.open.find((i) => i.id === id && /resilvering.*done/.test(i.says))
  const { nextStep } = await t.until('the incident shows the resilver', isResilvering)
  t.demand(!/replace/i.test(nextStep), `during the resilver it says: ${nextStep}`)
  await t.sh(`echo 0 > ${HOLDS_RESILVER}; zpool wait -t resilver,replace ${pool}`)
  await restart(t)
  await t.resolved()

  await t.cause(`dd if=/dev/urandom of=${data}/filler bs=1M || zpool sync ${pool}`)
  await expect(t, 'pool.space', /full/)
}

const FULL = /^(?:guest\.disk|guest\.filesystem|storage\.full|pool\.space)$/

/** A reservation takes the room at once, and does not show in `zpool list`. */
const fills = async (t: Trial): Promise<void> => {
  await t.up()
  const pool = await t.sh(
    `pvesh get /storage/${t.site.storage} --output-format yaml | sed -n 's,^pool: \\([^/]*\\).*,\\1,p'`,
  )
  const filler = `${pool}/${NAME}-filler`
  t.undo.push(() => t.sh(`zfs destroy ${filler}`))
  const free = `$(zfs get -Hp -o value available ${pool})`
  await t.cause(`zfs create -o mountpoint=none -o reservation=$((${free} - 8000000)) ${filler}
    ${inside(t, 'dd if=/dev/urandom of=/filler bs=64k || sync')}`)
  const on = [`node/${t.target.node}`, `storage/${t.target.node}/${t.site.storage}`]
  await t.noticed(['storage.full', 'pool.space'], { on, withinMs: minutes(6) })
  await t.alerted()
  await t.pause(minutes(2.5))
  const open = t.seen.open.filter(({ kind }) => FULL.test(kind))
  t.demand(open.length === 1, `open: ${open.map(({ says }) => says).join('; ')}`)
  await demandRefusal(t, 'guest_disk_grow', { vmid: t.vmid }, /pool/)
}

/** Jarvis enlarges one volume. The owner empties the other, after an action that has nothing to do with it. */
const volumesFill = async (t: Trial): Promise<void> => {
  const small = `${t.site.storage}:0.03125`
  await t.down()
  await t.sh(`pct set ${t.vmid} --mp0 ${small},mp=/data --mp1 ${small},mp=/cache`)
  await t.up()
  const fill = async (mount: string): Promise<number> => {
    await t.cause(inside(t, `dd if=/dev/urandom of=${mount}/filler bs=1M || sync`), 'end')
    await restart(t)
    const { id } = await t.noticed('guest.filesystem', { says: new RegExp(mount) })
    await t.alerted()
    return id
  }
  await t.child.json(paths.incidentRepair(await fill('/data'), 'grow-volume'), {})
  await t.repaired(inside(t, 'head -c 20M /dev/urandom > /data/more; sync'), { mayAsk: true })

  const id = await fill('/cache')
  await request(t, 'guest_snapshot', { vmid: t.vmid, name: 'unrelated' })
  await t.untilNode('the snapshot', `pct listsnapshot ${t.vmid} | grep -q unrelated`)
  await t.sh(inside(t, 'rm /cache/filler; sync'))
  await restart(t)
  await t.resolved()
  const recovery = JSON.stringify(
    t.seen.alerts.find((a) => a.topic === 'over' && a.incident === id),
  )
  t.demand(!/snapshot/.test(recovery), `the recovery says: ${recovery}`)
}

export const zfsPoolDrills: LiveDrill[] = [
  drill('zfs-pool-full', fills),
  drill('zfs-pool-worsens', worsens),
  drill('zfs-pool-resilvers', resilvers),
  drill('zfs-storage-suspended', suspendsStorage),
  { ...drill('zfs-volume-full', volumesFill), guest: container('volumes') },
]
