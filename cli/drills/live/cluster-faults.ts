/** Drills that need three nodes, and may reboot or cut off each of them. */
import { minutes } from '../../../lib/base/clock.ts'
import { container } from './guest-faults.ts'
import { demandEnd, startJob, watchTasks } from './jobs.ts'
import { findAlarm } from './judge.ts'
import { BOOT_ID, BOOT_MS, nodeAndCluster } from './node-faults.ts'
import { FOLDER, NAME } from './ownership.ts'
import { addGuest, type Guest, type GuestSpec, removeGuests } from './pool.ts'
import type { LiveDrill, Trial } from './trial.ts'

const ofCluster = (name: string, is: LiveDrill['is'], run: LiveDrill['run']): LiveDrill => ({
  name,
  is,
  guest: container('cluster'),
  runs: 'alone',
  touchesNode: true,
  touchesCluster: true,
  whyNot: ({ otherNodes, canSnapshot }) =>
    (otherNodes.length < 2 || !canSnapshot) && 'needs three nodes, and a storage with snapshots',
  run,
})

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

const runsHere = ({ vmid }: Guest): string => `lxc-info -n ${vmid} -sH | grep -qx RUNNING`

const addRunning = async (t: Trial, spec: GuestSpec): Promise<Guest> => {
  const guest = await addGuest(t.target, t.site, spec, t.takeVmid())
  t.undo.push(() => removeGuests(t.target, [guest.vmid]))
  await t.target.write('post', `${guest.path}/status/start`)
  return guest
}

const handToHa = async (t: Trial, { vmid }: Guest): Promise<void> => {
  t.undo.push(() => t.target.sh(`ha-manager remove ct:${vmid}`))
  await t.sh(`ha-manager add ct:${vmid} --state started`)
  await t.until('HA runs the guest', async () => {
    const rows = await t.target.get<{ sid?: string; state?: string }[]>(
      '/cluster/ha/status/current',
    )
    return rows.some(({ sid, state }) => sid === `ct:${vmid}` && state === 'started')
  })
}

/** The guest of the drill migrates, one with a snapshot goes down with the node, and HA moves a third. */
const rollingUpdate = async (t: Trial): Promise<void> => {
  await t.up()
  const staying = await addRunning(t, container('snapshot'))
  await t.target.write('post', `${staying.path}/snapshot`, { snapname: 'kept' })
  const ofHa = await addRunning(t, container('ha'))
  await handToHa(t, ofHa)
  await offerKernel(t)
  const boot = await t.sh(`cat ${BOOT_ID}`)
  const migrations = await watchTasks(t, 'vzmigrate')
  const since = t.clock.now()

  const id = await startJob(t, 'node_update', { nodes: [t.target.node], migrate: true })
  const { steps } = await demandEnd(t, id, /rebooted.*guests are back/, minutes(30) + BOOT_MS)
  t.result.why = `took ${Math.round((t.clock.now() - since) / 1000)} s`
  const moved = steps.find(({ name }) => name.startsWith('Migrate'))?.text
  t.demand(moved === '2 guests have left.', `before the reboot: ${moved}`)
  await migrations.demandOne()
  const guests = [t.guest, staying, ofHa]
  await t.sh([`test $(cat ${BOOT_ID}) != ${boot}`, ...guests.map(runsHere)].join('\n'))
  const objects = [...guests.map(({ vmid }) => `guest/${vmid}`), ...nodeAndCluster(t)]
  const alarm = findAlarm(t.seen, objects, since)
  t.demand(!alarm, `false ${alarm}`)
}

export const clusterDrills: LiveDrill[] = [ofCluster('rolling-update', 'intended', rollingUpdate)]
