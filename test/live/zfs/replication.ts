/** A container that Proxmox replicates to the last node of the cluster. */
import { minutes } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { handToHa, ofCluster, runs } from '../cluster-drill.ts'
import { container } from '../guest-faults.ts'
import { demandEnd, request } from '../jobs.ts'
import { findAlarm } from '../judge.ts'
import { NAME } from '../ownership.ts'
import { folderOf } from '../pool.ts'
import { updateNode } from '../rolling-updates.ts'
import { inside } from '../service-guest.ts'
import type { LiveDrill, Trial } from '../trial.ts'
import { demandVersion, publish } from '../updates.ts'
import {
  datasetOf,
  demandCard,
  demandRefusal,
  demandUnlocked,
  duringInstallation,
  publishBadPackage,
  update,
} from './volume.ts'

/** `sync`: a script that fails unless the copy is brought up to date. */
type Replica = { node: string; sync: string }

const replicate = async (t: Trial): Promise<Replica> => {
  const node = t.site.otherNodes.toSorted().at(-1)!
  const job = `${t.vmid}-0`
  const state = `pvesh get /nodes/localhost/replication/${job}/status --output-format json`
  // The scheduler of Proxmox may run the job at the same time, and pvesr ends well also after a failure.
  const run = `for i in $(seq 5); do pvesr run --id ${job} && break; sleep 5; done`
  const sync = `${run}; ${state} | grep -q '"fail_count":0'; ${state} | grep -q '"last_sync":[1-9]'`
  await t.sh(`pvesr create-local-job ${job} ${node} --schedule yearly`)
  // Deleting the guest would leave its replica behind.
  t.undo.push(async () => {
    const home = await t.sh(`ls /etc/pve/nodes/*/lxc/${t.vmid}.conf | cut -d/ -f5`)
    await t.target.sh(`pvesr delete ${job}; ${run} || true`, { node: home })
  })
  await t.sh(sync)
  return { node, sync }
}

const replicated = (name: string, run: (t: Trial, replica: Replica) => Promise<void>): LiveDrill =>
  ofCluster(
    name,
    'intended',
    async (t) => {
      await t.up()
      await run(t, await replicate(t))
    },
    { guest: container('replicated'), whyNot: ({ isOnZfs }) => !isOnZfs && 'needs a ZFS storage' },
  )

const updateReplicated = async (t: Trial, { sync }: Replica): Promise<void> => {
  const since = t.clock.now()
  await publishBadPackage(t)
  const id = await update(t)
  // The second replication takes 100 s, so it still runs when the rollback is due.
  const slowly = `${inside(t, 'head -c 100M /dev/urandom > /srv/bulk; sync')}; pvesr update ${t.vmid}-0 --rate 1
    setsid -f pvesr run --id ${t.vmid}-0 >/dev/null 2>&1`
  await duringInstallation(t, `${sync}; ${slowly}`)
  await demandEnd(t, id, /rolled back.*works again/)
  await demandVersion(t, 1)
  await t.sh(`pvesr update ${t.vmid}-0 --delete rate; ${sync}`)
  await publish(t, 3, ':')
  await demandEnd(t, await update(t), /is updated/)
  await t.sh(sync)
  await demandUnlocked(t)
  const alarm = findAlarm(t.seen, [t.object], since, true)
  t.demand(!alarm, `false ${alarm}`)
}

const migrateReplicated = async (t: Trial, { node, sync }: Replica): Promise<void> => {
  const { vmid } = t
  const args = { vmid, target: node }
  // A reservation leaves the other node room for the replica, but not for a disk that has none.
  const pool = (await datasetOf(t)).split('/')[0]
  const filler = `${pool}/${NAME}-filler`
  const release = () => t.target.sh(`zfs destroy ${filler} 2>/dev/null || true`, { node })
  t.undo.push(release)
  await t.down()
  await t.sh(`pct set ${vmid} --mp0 ${t.site.storage}:8,mp=/media,replicate=0
    zfs set reservation=6G "$(dirname ${await datasetOf(t)})/subvol-${vmid}-disk-1"`)
  await t.up()
  await t.target.sh(
    `zfs create -o mountpoint=none -o reservation=$(($(zfs get -Hp -o value available ${pool}) - 5000000000)) ${filler}`,
    { node },
  )
  await demandRefusal(t, 'guest_migrate', args, new RegExp(`on ${node} has room for`))
  await release()

  await t.sh(inside(t, 'echo newest > /srv/newest'))
  const approval = await request(t, 'guest_migrate', args)
  if (approval) await t.child.approve(approval)
  const isThere = async () => {
    await t.pause(2000)
    return t.target.sh(`if ${runs(t.guest)}; then echo yes; fi`, { node })
  }
  await t.until('the guest migrates', isThere, minutes(10))
  await t.target.sh(inside(t, 'grep -q newest /srv/newest'), { node })
  // Proxmox has turned the job around.
  await t.target.sh(sync, { node })
}

/** The other nodes have as much room, and the first of them would be chosen by its name. */
const updateNodeOfReplicated = async (t: Trial, { node, sync }: Replica): Promise<void> => {
  const args = { nodes: [t.target.node], migrate: true }
  const said = new RegExp(`${t.vmid}[^<]* migrates to ${node}`)
  const approval = await demandCard(t, 'node_rolling_reboot', args, said)
  await t.child.html(paths.approvalDeny(approval), {})
  await updateNode(t, [], '1 guest has')
  await t.sh(sync)
}

/** Nothing reboots: each of these settings must end the request before its card. */
const heedHa = async (t: Trial): Promise<void> => {
  const args = { nodes: [t.target.node], migrate: true }
  const shared = `${folderOf(NAME)}/shared`
  await t.sh(`mkdir -p ${shared}; pct set ${t.vmid} --mp0 ${shared},mp=/mnt/shared`)
  await t.up()
  await handToHa(t, t.guest)

  const before = await t.sh(`sed -n 's/^ha: //p' /etc/pve/datacenter.cfg 2>/dev/null || true`)
  const restore = () =>
    t.sh(`pvesh set /cluster/options ${before ? `--ha ${before}` : '--delete ha'}`)
  t.undo.push(restore)
  await t.sh('pvesh set /cluster/options --ha shutdown_policy=migrate')
  await demandRefusal(t, 'node_rolling_reboot', args, /would hang in its shutdown/)
  await restore()

  t.undo.push(() => t.sh('ha-manager crm-command arm-ha'))
  await t.sh('ha-manager crm-command disarm-ha freeze')
  await t.untilNode('HA is disarmed', 'ha-manager status | grep -q disarm')
  await demandRefusal(t, 'node_rolling_reboot', args, /HA is disarmed/)
}

export const replicationDrills: LiveDrill[] = [
  replicated('replicated-update', updateReplicated),
  replicated('replicated-node-update', updateNodeOfReplicated),
  replicated('replicated-migration', migrateReplicated),
  ofCluster('ha-forbids-reboot', 'intended', heedHa),
]
