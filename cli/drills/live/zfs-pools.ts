/** ZFS pools that get worse, vanish or fill up. */
import { minutes } from '../../../lib/base/clock.ts'
import { container } from './guest-faults.ts'
import { request } from './jobs.ts'
import { NAME } from './ownership.ts'
import type { LiveDrill, Trial } from './trial.ts'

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
const expect = async (t: Trial, kind: string, says: RegExp): Promise<number> => {
  await t.child.kill()
  await t.child.start()
  const { id } = await t.noticed(kind, { says, on: [`node/${t.target.node}`] })
  await t.alerted()
  return id
}

const DISKS = [`${NAME}-a`, `${NAME}-b`]
const DISK_SECTORS = 262_144

/** Its disks are files behind device-mapper, which can make them fail. Returns the script that sets that. */
const addMirror = async (t: Trial) => {
  const folder = await t.sh('mktemp -d')
  const each = (script: string): string => `for disk in ${DISKS.join(' ')}; do ${script}; done`
  const linear = `linear $(cat ${folder}/$disk.loop) 0`
  const setDisks = (target: string): string =>
    each(`dmsetup load $disk --table "0 ${DISK_SECTORS} ${target}"; dmsetup resume $disk`)
  t.undo.push(() =>
    t.sh(`${setDisks(linear)}; zpool clear ${NAME} || true; zpool destroy ${NAME} || true
      ${each(`dmsetup remove --retry $disk; losetup -d $(cat ${folder}/$disk.loop)`)}; rm -r ${folder}`),
  )
  await t.sh(`${each(`truncate -s 128M ${folder}/$disk; losetup -f --show ${folder}/$disk > ${folder}/$disk.loop
    dmsetup create $disk --table "0 ${DISK_SECTORS} ${linear}"`)}; dmsetup mknodes
    zpool create -o cachefile=none -m ${folder}/data ${NAME} mirror ${DISKS.map((disk) => `/dev/mapper/${disk}`).join(' ')}
    head -c 30M /dev/urandom > ${folder}/data/file; zpool sync ${NAME}`)
  return { each, fail: setDisks('error'), reconnect: setDisks(linear), data: `${folder}/data` }
}

const worsens = async (t: Trial): Promise<void> => {
  const { each, fail, reconnect, data } = await addMirror(t)
  const overwrite = each(
    'for mib in $(seq 6 3 120); do dd if=/dev/urandom of=/dev/mapper/$disk bs=4k seek=$((mib * 256 + 100)) count=1 conv=fsync; done',
  )
  await t.cause(`${overwrite}; zpool scrub -w ${NAME}`)
  await t.sh(`zpool status ${NAME} | grep -E '^errors: [0-9]+ data errors'`)
  const ids = [await expect(t, 'pool.errors', /damaged data/)]

  await t.cause(`zpool offline ${NAME} ${DISKS[1]}`)
  ids.push(await expect(t, 'pool.degraded', new RegExp(`${DISKS[1]} is not online`)))

  await t.cause(
    `${fail}; setsid -f sh -c 'date > ${data}/late; zpool sync ${NAME}' >/dev/null 2>&1`,
  )
  await t.untilNode('the pool is suspended', `grep -q SUSPENDED /proc/spl/kstat/zfs/${NAME}/state`)
  ids.push(await expect(t, 'pool.suspended', /suspended/))

  await t.cause(`${reconnect}; zpool clear ${NAME}; zpool sync ${NAME}; zpool export ${NAME}`)
  await expect(t, 'pool.missing', /is missing/)
  const recovery = t.seen.alerts.find((a) => a.topic === 'over' && ids.includes(a.incident ?? 0))
  t.demand(!recovery, `false alert: ${recovery?.subject}`)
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
  await t.cause(`zfs create -o mountpoint=none -o reservation=$((${free} - 8000000)) ${filler}`)
  const on = [`node/${t.target.node}`, `storage/${t.target.node}/${t.site.storage}`]
  await t.noticed(['storage.full', 'pool.space'], { on, withinMs: minutes(6) })
  await t.alerted()
  await t.pause(minutes(2.5))
  const open = t.seen.open.filter(({ kind }) => FULL.test(kind))
  t.demand(open.length === 1, `open: ${open.map(({ says }) => says).join('; ')}`)
  const refusal = await request(t, 'guest_disk_grow', { vmid: t.vmid }).catch(String)
  t.demand(/pool/.test(`${refusal}`), `a larger disk is not refused: ${refusal}`)
}

export const zfsPoolDrills: LiveDrill[] = [
  drill('zfs-pool-full', fills),
  drill('zfs-pool-worsens', worsens),
]
