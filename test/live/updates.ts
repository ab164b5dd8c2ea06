/** Updates of a container from a repository inside it, whose one package breaks a service. */
import { minutes } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { container } from './guest-faults.ts'
import { demandEnd, killOften, killWhen, leavingNothing, startJob, watchTasks } from './jobs.ts'
import { findAlarm } from './judge.ts'
import type { Job } from './observer.ts'
import { NAME } from './ownership.ts'
import { inside, serviceGuest, upWithChecks } from './service-guest.ts'
import type { LiveDrill, Trial } from './trial.ts'

const PACKAGE = 'jarvis-drill'
const REPOSITORY = '/srv/drill-repository'
const BAD_CONFIG = '/etc/nginx/conf.d/drill.conf'

/** Makes it the only package that apt knows. `postinst` runs when it is installed. */
export const publish = (t: Trial, version: number, postinst: string): Promise<string> =>
  t.sh(
    inside(
      t,
      `rm -rf ${REPOSITORY} /etc/apt/sources.list.d/*; mkdir -p ${REPOSITORY}/source/DEBIAN; cd ${REPOSITORY}
printf '%s\\n' 'Package: ${PACKAGE}' 'Version: ${version}' 'Architecture: all' 'Maintainer: drill' 'Description: drill' > source/DEBIAN/control
printf '%s\\n' '#!/bin/sh' '${postinst}' 'exit 0' > source/DEBIAN/postinst; chmod 755 source/DEBIAN/postinst
dpkg-deb -b source drill.deb
{ cat source/DEBIAN/control; echo 'Filename: ./drill.deb'; echo "Size: $(stat -c %s drill.deb)"; echo "SHA256: $(sha256sum < drill.deb | cut -c -64)"; } > Packages
echo 'deb [trusted=yes] copy:${REPOSITORY} ./' > /etc/apt/sources.list
rm -rf /var/lib/apt/lists/*; apt-get -q update`,
    ),
  )

/** Installs version 1 and publishes version 2. `first` and `second` run when they are installed. */
export const publishPackage = async (t: Trial, first: string, second: string): Promise<void> => {
  await publish(t, 1, first)
  await t.sh(inside(t, `dpkg -i ${REPOSITORY}/drill.deb`))
  await t.cause(() => publish(t, 2, second))
}

export const demandVersion = async (t: Trial, version: number): Promise<void> => {
  const found = await t.sh(inside(t, `dpkg-query -W -f '\${Version}' ${PACKAGE}`))
  t.demand(found === `${version}`, `the guest has version ${found}, not ${version}`)
}

const start = (t: Trial, tool: string): Promise<number> =>
  startJob(t, tool, {
    vmids: [t.vmid],
    saveTo: NAME,
    probationHours: tool === 'guest_update' ? 0 : undefined,
  })

const runJob = async (t: Trial, tool: string, expected: RegExp): Promise<Job> =>
  demandEnd(t, await start(t, tool), expected)

/** The guest has a disk on a directory storage, so it can take no snapshot. */
const withNginx = (name: string, run: LiveDrill['run']): LiveDrill => ({
  name,
  is: 'fault',
  guest: serviceGuest(0),
  runs: 'alone',
  whyNot: ({ cards }) => !cards && 'needs --network',
  async run(t) {
    await upWithChecks(t, serviceGuest(0))
    const since = t.clock.now()
    await publishPackage(t, ':', `echo nonsense > ${BAD_CONFIG}; systemctl restart nginx`)
    await leavingNothing(t, () => run(t))
    await t.sh(inside(t, `test ! -e ${BAD_CONFIG}; systemctl is-active nginx`))
    const alarm = findAlarm(t.seen, [t.object], since, true)
    t.demand(!alarm, `false ${alarm}`)
  },
})

export const UNIT = `printf "[Service]\\nExecStart=/bin/sleep 1d\\n[Install]\\nWantedBy=default.target" > /etc/systemd/system/drill-app.service; systemctl enable --now drill-app`
const RECORDS = '/srv/drill-records'

/** The update deletes a file and kills a service. Only the snapshot brings that file back. */
export const rollBackToSnapshot = async (t: Trial, killsJarvis: boolean): Promise<void> => {
  await publishPackage(t, UNIT, `rm ${RECORDS}; sleep 8; systemctl kill -s KILL drill-app`)
  const checksum = inside(t, `sha256sum ${RECORDS}`)
  await t.sh(inside(t, `head -c 1000000 /dev/urandom > ${RECORDS}`))
  const before = await t.sh(checksum)
  const snapshots = await watchTasks(t, 'vzsnapshot')
  const rollbacks = await watchTasks(t, 'vzrollback')
  const id = await start(t, 'guest_update')
  if (killsJarvis) {
    await killWhen(t, id, 'the snapshot', snapshots.begun)
    await killWhen(
      t,
      id,
      'the installation',
      `${inside(t, `test ! -e ${RECORDS}`)} || ${rollbacks.begun}`,
    )
    await killWhen(t, id, 'the rollback', rollbacks.begun)
    t.result.why = `killed ${3 + (await killOften(t, id, 2000, 10_000))} times`
  }
  await demandEnd(t, id, /rolled back.*drill-app.service has failed.*works again/)
  await snapshots.demandOne()
  await rollbacks.demandOne()
  await demandVersion(t, 1)
  await t.sh(inside(t, 'systemctl is-active drill-app'))
  t.demand((await t.sh(checksum)) === before, 'the file differs from that before the update')
}

/** systemd restarts it at once, so it is active at nearly every look. */
const rollBackLoop = async (t: Trial): Promise<void> => {
  const loop = `sed -i "s/1d/7\\nRestart=always/" /etc/systemd/system/drill-app.service; systemctl daemon-reload; systemctl restart drill-app`
  await publishPackage(t, UNIT, loop)
  await runJob(t, 'guest_update', /rolled back.*drill-app.service keeps restarting.*works again/)
  await demandVersion(t, 1)
}

const rollBackLater = async (t: Trial): Promise<void> => {
  await publishPackage(t, UNIT, 'sed -i s/1d/wrong/ /etc/systemd/system/drill-app.service')
  await demandEnd(t, await startJob(t, 'guest_update', { vmids: [t.vmid] }), /on probation/)
  await t.cause(inside(t, 'systemctl daemon-reload; systemctl restart drill-app'))
  const { id, evidence } = await t.noticed('guest.unit-failed', { withinMs: minutes(12) })
  t.demand(JSON.stringify(evidence).includes(`update of ${PACKAGE}`), 'the update is not named')
  const button = paths.incidentRepair(id, 'roll-back-update')
  await t.until('the rollback is offered', async () =>
    (await t.child.html(paths.incident(id))).includes(button),
  )
  await t.child.json(button, {})
  const approval = await t.until('it asks for an approval', () => t.seen.approvals[0])
  await t.child.approve(approval.id, String(t.vmid))
  await t.resolved(minutes(8))
  await demandVersion(t, 1)
  await demandEnd(t, await startJob(t, 'guest_update_accept', { vmid: t.vmid }), /./)
}

const withSnapshot = (name: string, run: LiveDrill['run']): LiveDrill => ({
  name,
  is: 'fault',
  guest: container('second'),
  runs: 'alone',
  whyNot: ({ canSnapshot }) => !canSnapshot && 'needs a storage with snapshots',
  async run(t) {
    await t.up()
    await leavingNothing(t, () => run(t))
  },
})

export const updateDrills: LiveDrill[] = [
  withNginx('update-rehearsed', async (t) => {
    const pid = await t.sh(`echo ${t.pid}`)
    await runJob(t, 'guest_update_rehearse', /would break.*nginx.service has failed/)
    await demandVersion(t, 1)
    await publish(t, 3, 'systemctl restart nginx')
    await runJob(t, 'guest_update_rehearse', /works with 1 package updated: 3 checks/)
    // From now on, only apt's cache has the package.
    await t.sh(inside(t, `rm ${REPOSITORY}/drill.deb`))
    await runJob(t, 'guest_update', /is updated: 1 package/)
    await demandVersion(t, 3)
    t.demand(await t.target.holds(`test ${t.pid} = ${pid}`), 'the original was restarted')
  }),
  withNginx('update-rolled-back', async (t) => {
    await runJob(t, 'guest_update', /rolled back.*nginx.service has failed.*works again/)
    await demandVersion(t, 1)
  }),
  withSnapshot('update-back-to-snapshot', (t) => rollBackToSnapshot(t, false)),
  withSnapshot('jarvis-killed-in-update', (t) => rollBackToSnapshot(t, true)),
  withSnapshot('update-restart-loop', rollBackLoop),
  withSnapshot('update-fails-later', rollBackLater),
]
