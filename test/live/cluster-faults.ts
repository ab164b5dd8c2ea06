/** Faults and intended operations that only a cluster has. */
import { minutes, seconds } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import {
  handToHa,
  NEEDS_POWER,
  ofCluster,
  runs,
  runsElsewhere,
  untilHaRuns,
} from './cluster-drill.ts'
import { container, kill } from './guest-faults.ts'
import { leavingNothing } from './jobs.ts'
import { findAlarm } from './judge.ts'
import { BOOT_MS, nodeAndCluster, willPowerOn } from './node-faults.ts'
import { rollingDrills } from './rolling-updates.ts'
import { nearlyFullPool } from './thin-pool.ts'
import type { LiveDrill, Trial } from './trial.ts'
import { rollBackToSnapshot } from './updates.ts'

const loseQuorum = async (t: Trial): Promise<void> => {
  const corosync = (verb: string): Promise<unknown> =>
    Promise.all(
      t.site.otherNodes.map((node) => t.target.sh(`systemctl ${verb} corosync`, { node })),
    )
  const regain = async (): Promise<void> => {
    await corosync('start')
    await t.untilNode('quorum returns', "corosync-quorumtool | grep -qE '^Quorate: +Yes'")
  }
  await t.up()
  const pid = await t.sh(`echo ${t.pid}`)
  const since = t.clock.now()
  t.undo.push(regain)
  await t.cause(() => corosync('stop'))
  await t.noticed('quorum.lost', { on: ['cluster'] })
  await t.alerted()
  const isApart = t.seen.open.some(({ kind }) => kind === 'node.lost')
  t.demand(!isApart, 'a node that cost the quorum has an incident of its own')
  const answer = await t.child.json(paths.guestAction(t.vmid, 'reboot'), {}).catch(String)
  t.demand(/quorum/.test(String(answer)), `a reboot was not refused: ${JSON.stringify(answer)}`)
  await regain()
  await t.resolved()
  await t.quiet(`test ${t.pid} = ${pid}`)
  const blamed = t.seen.incidents.find(({ kind, at }) => kind === 'node.silent' && at >= since)
  t.demand(!blamed, `the pvestatd of ${blamed?.object} was blamed`)
}

/** The last node still accepts connections, but answers none. */
const rollBackBesideSlowNode = async (t: Trial): Promise<void> => {
  const node = t.site.otherNodes.at(-1)!
  const signal = (name: string): Promise<string> =>
    t.target.sh(`systemctl kill --signal ${name} pveproxy`, { node })
  await t.up()
  t.undo.push(() => signal('CONT'))
  await signal('STOP')
  await leavingNothing(t, () => rollBackToSnapshot(t, false))
}

const shutNodeDown = async (t: Trial): Promise<void> => {
  const on = [t.object, ...nodeAndCluster(t)]
  await t.up()
  const since = t.clock.now()
  const powerOn = await willPowerOn(t)
  await t.cause('systemd-run --on-active=1 --timer-property=AccuracySec=1 systemctl poweroff')
  await t.noticed('node.down', { on, says: /was shut down by/, withinMs: BOOT_MS })
  // Longer than a lost node needs for its alert.
  await t.pause(minutes(2))
  const alarm = findAlarm(t.seen, on, since)
  t.demand(!alarm, `false ${alarm}`)
  await powerOn()
  await t.quiet(t.isRunning, { on })
}

const relocate = async (t: Trial): Promise<void> => {
  const [node] = t.site.otherNodes
  await t.up()
  await handToHa(t, t.guest)
  await t.cause(`ha-manager crm-command relocate ct:${t.vmid} ${node}`)
  await t.until('HA moves the guest', () =>
    t.pause(seconds(2)).then(() => runsElsewhere(t, t.guest)),
  )
  await untilHaRuns(t, t.guest)
  await t.quiet(`test -e /etc/pve/nodes/${node}/lxc/${t.vmid}.conf`)
}

const killGuestOfHa = async (t: Trial): Promise<void> => {
  await t.up()
  await handToHa(t, t.guest)
  await t.cause(kill(t))
  await t.noticed('guest.crashed', { says: /HA restarts it/ })
  await t.untilNode('HA restarts the guest', runs(t.guest))
  await t.resolved()
  t.demand(!t.repairBegun(), `Jarvis interferes with HA: ${t.repairBegun()}`)
}

// Quorum comes first: once HA has run a guest, a node that loses quorum resets itself.
export const clusterDrills: LiveDrill[] = [
  ofCluster('quorum-lost', 'fault', loseQuorum, {
    whyNot: ({ isHaArmed }) => isHaArmed && 'HA is in use, and would reset the nodes',
  }),
  ofCluster('slow-node-in-rollback', 'fault', rollBackBesideSlowNode),
  ofCluster('thin-pool-nearly-full', 'fault', nearlyFullPool),
  ofCluster('node-shut-down', 'intended', shutNodeDown, {
    ...NEEDS_POWER,
    guest: { ...container('shut-down'), options: { onboot: 1 } },
  }),
  ofCluster('ha-guest-killed', 'fault', killGuestOfHa, { guest: container('of-ha') }),
  ofCluster('ha-relocation', 'intended', relocate, { guest: container('of-ha') }),
  ...rollingDrills,
]
