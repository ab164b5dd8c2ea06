/** Updates of a container from a repository inside it, whose one package breaks a service. */
import { minutes } from '../../../lib/base/clock.ts'
import { container } from './guest-faults.ts'
import { findAlarm } from './judge.ts'
import { NAME } from './ownership.ts'
import { startJob } from './restores.ts'
import { inside, serviceGuest, upWithChecks } from './service-guest.ts'
import type { LiveDrill, Trial } from './trial.ts'

const PACKAGE = 'jarvis-drill'
const REPOSITORY = '/srv/drill-repository'
const BAD_CONFIG = '/etc/nginx/conf.d/drill.conf'

/** Makes it the only package that apt knows. `postinst` runs when it is installed. */
const publish = (t: Trial, version: number, postinst: string): Promise<string> =>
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

const begin = async (t: Trial, first: string, second: string): Promise<void> => {
  await publish(t, 1, first)
  await t.sh(inside(t, `dpkg -i ${REPOSITORY}/drill.deb`))
  await t.cause(() => publish(t, 2, second))
}

const demandVersion = async (t: Trial, version: number): Promise<void> => {
  const found = await t.sh(inside(t, `dpkg-query -W -f '\${Version}' ${PACKAGE}`))
  t.demand(found === `${version}`, `the guest has version ${found}, not ${version}`)
}

const start = (t: Trial, tool: string): Promise<number> =>
  startJob(t, tool, { vmids: [t.vmid], saveTo: NAME })

const demandEnd = async (t: Trial, id: number, expected: RegExp): Promise<void> => {
  const { title, text } = await t.until(
    `job ${id} ends`,
    () => [t.seen.jobs.get(id)].find((job) => job && job.state !== 'running'),
    minutes(20),
  )
  t.demand(expected.test(text ?? ''), `${title}: ${text}`)
}

const runJob = async (t: Trial, tool: string, expected: RegExp): Promise<void> =>
  demandEnd(t, await start(t, tool), expected)

/** The guest has a disk on a directory storage, so it can take no snapshot. */
const withNginx = (name: string, run: LiveDrill['run']): LiveDrill => ({
  ...{ name, is: 'fault', guest: serviceGuest(0), runs: 'alone' },
  whyNot: ({ cards }) => !cards && 'needs --network',
  async run(t) {
    await upWithChecks(t, serviceGuest(0))
    const since = t.clock.now()
    await begin(t, ':', `echo nonsense > ${BAD_CONFIG}; systemctl restart nginx`)
    await run(t)
    await t.sh(inside(t, `test ! -e ${BAD_CONFIG}; systemctl is-active nginx`))
    await t.untilNode('no copy is left', '! grep -qs jarvis-copy- /etc/pve/lxc/*.conf')
    const alarm = findAlarm(t.seen, [t.object], since, true)
    t.demand(!alarm, `false ${alarm}`)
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
  {
    ...{ name: 'jarvis-killed-in-update', is: 'fault', guest: container('second'), runs: 'alone' },
    whyNot: ({ canSnapshot }) => !canSnapshot && 'needs a storage with snapshots',
    async run(t) {
      await t.up()
      const file = '/etc/systemd/system/drill-app.service'
      const unit = `printf "[Service]\\nExecStart=/bin/sleep 1d\\n[Install]\\nWantedBy=default.target" > ${file}; systemctl enable --now drill-app`
      await begin(t, unit, 'sleep 8; systemctl kill -s KILL drill-app')
      const id = await start(t, 'guest_update')
      for (let kills = 1; t.seen.jobs.get(id)?.state === 'running' && kills <= 30; kills++) {
        await t.child.kill()
        await t.child.start()
        t.result.why = `killed ${kills} times`
        await t.pause(2000 + Math.random() * 8000)
      }
      await demandEnd(t, id, /rolled back.*drill-app.service has failed.*works again/)
      await demandVersion(t, 1)
      const hasSnapshot = await t.target.holds(`grep -q jarvis-update /etc/pve/lxc/${t.vmid}.conf`)
      t.demand(!hasSnapshot, 'its snapshot is left')
    },
  },
]
