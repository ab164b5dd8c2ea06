/** Updates and reboots of the node, with guests that leave it and guests that stay. */
import { minutes, seconds } from '../../lib/base/clock.ts'
import {
  addRunning,
  handToHa,
  NEEDS_POWER,
  ofCluster,
  runs,
  runsElsewhere,
} from './cluster-drill.ts'
import { container, machine } from './guest-faults.ts'
import { demandEnd, startJob, watchTasks } from './jobs.ts'
import { findAlarm } from './judge.ts'
import { BOOT_ID, BOOT_MS, nodeAndCluster, untilBooted, willPowerOn } from './node-faults.ts'
import { FOLDER, NAME } from './ownership.ts'
import { folderOf, type Guest } from './pool.ts'
import type { LiveDrill, Trial } from './trial.ts'

/** It is empty, so the node boots as before. Jarvis takes its name for that of a kernel. */
const KERNEL = `linux-image-${NAME}`
const REPOSITORY = `${FOLDER}/repository`
const SOURCE = `/etc/apt/sources.list.d/${NAME}.list`

const offerKernel = async (t: Trial): Promise<void> => {
  t.undo.push(() => t.target.sh(`dpkg --purge ${KERNEL}; rm -rf ${SOURCE} ${REPOSITORY}`))
  await t.sh(`mkdir -p ${REPOSITORY}/source/DEBIAN; cd ${REPOSITORY}
    for version in 1 2; do
      printf '%s\\n' 'Package: ${KERNEL}' "Version: $version" 'Architecture: all' 'Maintainer: drill' 'Description: drill' > source/DEBIAN/control
      dpkg-deb -b source $version.deb
    done
    dpkg -i 1.deb
    { cat source/DEBIAN/control; echo 'Filename: ./2.deb'; echo "Size: $(stat -c %s 2.deb)"; echo "SHA256: $(sha256sum < 2.deb | cut -c -64)"; } > Packages
    echo 'deb [trusted=yes] copy:${REPOSITORY} ./' > ${SOURCE}
    apt-get -q update -o Dir::Etc::SourceList=${SOURCE} -o Dir::Etc::SourceParts=- -o APT::Get::List-Cleanup=0`)
}

type Task = { starttime: number; endtime?: number }

const tasksOf = ({ target }: Trial, filter: Record<string, string | number>): Promise<Task[]> =>
  target.get<Task[]>(`/nodes/${target.node}/tasks`, { source: 'all', ...filter })

/**
 * Updates the node. The guest of the drill must migrate, `others` must be back too, and nothing may
 * raise an alarm. `meanwhile` gets the id of the boot before the update.
 */
export const updateNode = async (
  t: Trial,
  others: readonly Guest[],
  leaving: string,
  meanwhile?: (boot: string) => Promise<void>,
): Promise<void> => {
  await offerKernel(t)
  const boot = await t.sh(`cat ${BOOT_ID}`)
  const migrations = await watchTasks(t, 'vzmigrate')
  const since = t.clock.now()

  const id = await startJob(t, 'node_update', { nodes: [t.target.node], migrate: true })
  await meanwhile?.(boot)
  const { steps } = await demandEnd(
    t,
    id,
    /rebooted.*guest(?:s are| is) back/,
    minutes(30) + BOOT_MS,
  )
  t.result.why = `took ${Math.round((t.clock.now() - since) / 1000)} s`
  const moved = steps.find(({ name }) => name.startsWith('Migrate'))?.text
  t.demand(moved === `${leaving} left.`, `before the reboot: ${moved}`)
  const order = steps.map(({ name }) => name).join(', ')
  t.demand(/Migrate.*Install/.test(order), `the guests did not leave first: ${order}`)
  await migrations.demandOne()
  const boots = await tasksOf(t, { typefilter: 'startall', since: Math.floor(since / 1000) })
  t.demand(boots.length === 1, `the node booted ${boots.length} times`)
  const guests = [t.guest, ...others]
  await t.sh(guests.map(runs).join('\n'))
  await t.pause(seconds(30))
  const objects = [...guests.map(({ vmid }) => `guest/${vmid}`), ...nodeAndCluster(t)]
  const alarm = findAlarm(t.seen, objects, since)
  t.demand(!alarm, `false ${alarm}`)
}

/** HA moves one guest. One with a snapshot stays, and must wait for one that Proxmox starts first. */
const rollingUpdate = async (t: Trial): Promise<void> => {
  await t.up()
  const first = await addRunning(t, machine('first'))
  // The token of the drill may not set a start order.
  await t.sh(`qm set ${first.vmid} --onboot 1 --startup order=1,up=30`)
  const staying = await addRunning(t, container('snapshot'))
  await t.target.write('post', `${staying.path}/snapshot`, { snapname: 'kept' })
  // ZFS and btrfs take snapshots along, so there a folder of the node holds the guest back.
  if (t.site.migratesSnapshots) {
    const folder = `${folderOf(NAME)}/local`
    await t.sh(`mkdir -p ${folder}; pct stop ${staying.vmid}
      pct set ${staying.vmid} --mp0 ${folder},mp=/mnt/local; pct start ${staying.vmid}`)
  }
  const ofHa = await addRunning(t, container('ha'))
  await handToHa(t, ofHa)
  await updateNode(t, [first, staying, ofHa], '2 guests have')
  const [startall] = await tasksOf(t, { typefilter: 'startall' })
  const [start] = await tasksOf(t, { typefilter: 'vzstart', vmid: staying.vmid })
  t.demand(start!.starttime >= startall!.endtime!, 'Jarvis did not wait for the start order')
}

/** Jarvis is told that it runs in a guest of the node, and is dead while that guest is off. */
const updateOwnNode = async (t: Trial): Promise<void> => {
  await t.up()
  const own = await addRunning(t, { ...container('jarvis'), options: { onboot: 1 } })
  const restart = async (runsIn?: string): Promise<void> => {
    await t.child.kill()
    await t.child.start({ runsIn })
  }
  t.undo.push(() => restart())
  await restart(`guest/${own.vmid}`)
  await t.pause(seconds(15))
  await updateNode(t, [own], '1 guest has', async (boot) => {
    const isOff = async (): Promise<boolean> =>
      !(await t.target.holds(runs(own)).catch(() => false))
    await t.until('the guest of Jarvis goes down', isOff, minutes(30))
    await t.child.kill()
    await untilBooted(t, boot, runs(own))
    await t.child.start()
  })
}

const STAYS_OFF = `/run/systemd/system/systemd-reboot.service.d/${NAME}.conf`

/** The node switches itself off instead of rebooting. One guest has left it, and one has not. */
const neverReturn = async (t: Trial): Promise<void> => {
  const { node } = t.target
  await t.up()
  const staying = await addRunning(t, machine('staying'))
  await t.sh(`printf '[Unit]\\nSuccessAction=poweroff-force\\n' | install -D /dev/stdin ${STAYS_OFF}
    systemctl daemon-reload`)
  const powerOn = await willPowerOn(t)
  let id = 0
  await t.cause(async () => {
    id = await startJob(t, 'node_rolling_reboot', { nodes: [node], migrate: true })
  })
  await t.noticed('node.lost', { on: [`node/${node}`], withinMs: minutes(20) })
  await t.alerted()
  await demandEnd(t, id, /has not come back/, minutes(30))
  const { nextStep } = await t.noticed('job.failed', { on: [`job/${id}`] })
  await t.alerted()
  const names = new RegExp(`may be down: [\\d, ]*${staying.vmid}.*${t.vmid} is still on`)
  t.demand(names.test(nextStep), `its incident says: ${nextStep}`)
  t.demand(await runsElsewhere(t, t.guest), 'the guest that has left does not run')
  await powerOn()
  await t.until('the node counts as online', () => !t.seen.open.some((i) => i.kind === 'node.lost'))
}

export const rollingDrills: LiveDrill[] = [
  ofCluster('rolling-update', 'intended', rollingUpdate),
  ofCluster('own-node-update', 'intended', updateOwnNode),
  ofCluster('node-never-returns', 'fault', neverReturn, NEEDS_POWER),
]
