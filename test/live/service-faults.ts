/** Faults of real services in a container. Each must be one incident, which names the cause. */
import { minutes, seconds } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { vzdump } from './backups.ts'
import { DOWN, kill } from './guest-faults.ts'
import { findSurplus } from './judge.ts'
import { NAME } from './ownership.ts'
import { folderOf } from './pool.ts'
import {
  DATA,
  inside,
  type Service,
  type Services,
  serviceGuest,
  storageOf,
  upWithChecks,
} from './service-guest.ts'
import type { LiveDrill, Trial } from './trial.ts'

type Run = (t: Trial, services: Services) => Promise<void>

const UNIT_FAILED = /service (?:\S+ )?has failed/

const storageKeyOf = (t: Trial): string => `storage/${t.target.node}/${storageOf(t)}`

export const drill = (name: string, index: 0 | 1 | 2, run: Run, mostAlerts = 1): LiveDrill => ({
  name,
  is: 'fault',
  guest: serviceGuest(index),
  whyNot: ({ cards }) => !cards && 'needs --network',
  async run(t) {
    const services = await upWithChecks(t, serviceGuest(index))
    const since = t.clock.now()
    await run(t, services)
    const surplus = findSurplus(t.seen, [t.object, storageKeyOf(t)], since, mostAlerts)
    t.demand(!surplus, `${surplus}`)
    // For 20 s after a recovery, the next fault of this guest would continue its incident.
    await t.pause(seconds(30))
  },
})

/** `restart`: what a person would type. It is timed before the fault, too briefly to fail a check twice. */
const killed =
  (service: Service, script: string, says: RegExp, restart: string): Run =>
  async (t, { passes }) => {
    const began = t.clock.now()
    await t.sh(inside(t, restart))
    t.result.restartS = Math.round((t.clock.now() - began) / 100) / 10
    await t.pause(seconds(20))
    const pid = await t.sh(`echo ${t.pid}`)
    const faultAt = t.clock.now()
    await t.cause(inside(t, script))
    await t.noticed('check.down', { says })
    await t.repaired(`test ${t.pid} = ${pid}`)
    t.result.passS = Math.round(((await passes(service, faultAt)) - faultAt) / 100) / 10
    await t.resolved()
  }

/** No runbook may act; after `end` the incident is resolved. */
export const leftToOwner = async (
  t: Trial,
  end: string | (() => Promise<unknown>),
  // Longer than a check waits for a cause, after which it would have an incident of its own.
  watchMs = seconds(50),
): Promise<void> => {
  await t.alerted()
  await t.pause(watchMs)
  t.demand(!t.repairBegun(), `false repair: ${t.repairBegun()}`)
  await (typeof end === 'string' ? t.sh(end) : end())
  await t.resolved(minutes(8))
}

export const listsAffected = async (t: Trial, id: number, name: string): Promise<unknown> =>
  t.until(`the incident lists ${name}`, () =>
    t.seen.open
      .find((incident) => incident.id === id)
      ?.evidence.some(({ value }) => value.includes(name)),
  )

const full =
  (fill: string, says: RegExp): Run =>
  async (t, { nameOf }) => {
    await t.cause(inside(t, `mkdir ${DATA}/filler; cd ${DATA}/filler; ${fill}`), 'end')
    const { id } = await t.noticed('guest.filesystem', { says })
    await listsAffected(t, id, nameOf('app'))
    await leftToOwner(t, inside(t, `rm -r ${DATA}/filler`))
  }

type Detail = { changes: { id: number; items: { after: string | null }[] }[] | null }

export const serviceDrills: LiveDrill[] = [
  drill(
    'nginx-killed',
    0,
    killed('web', 'kill -KILL $(pidof nginx)', UNIT_FAILED, 'systemctl restart nginx'),
  ),
  drill(
    'dnsmasq-killed',
    1,
    killed('dns', 'kill -KILL $(pidof dnsmasq)', UNIT_FAILED, 'systemctl restart dnsmasq'),
  ),
  drill('docker-killed', 2, async (t, services) => {
    // With its restart policy, Docker would start it itself.
    await t.sh(inside(t, 'docker update --restart no app'))
    t.undo.push(() => t.sh(inside(t, 'docker update --restart unless-stopped app')))
    const script = 'kill -KILL $(docker inspect -f {{.State.Pid}} app)'
    await killed('app', script, /has exited with code 137/, 'docker restart -t 0 app')(t, services)
  }),

  drill('nginx-hung', 0, async (t, { passes }) => {
    const faultAt = t.clock.now()
    await t.cause(inside(t, 'kill -STOP $(pidof nginx)'))
    await t.noticed('check.down', { says: /hangs: a signal has stopped/ })
    await t.repaired(t.isRunning)
    await passes('web', faultAt)
    await t.resolved()
  }),
  drill('card-disconnected', 0, async (t, { passes }) => {
    const card = `$(pct config ${t.vmid} | sed -n 's/^net0: //p')`
    const faultAt = t.clock.now()
    await t.cause(`pct set ${t.vmid} --net0 ${card},link_down=1`, 'end')
    const { id } = await t.noticed('check.down', { says: /network card .* is disconnected/ })
    await t.alerted()
    const change = await t.until('the incident shows the change', async () =>
      (await t.child.json<Detail>(paths.incident(id))).changes?.find(({ items }) =>
        items.some(({ after }) => after?.includes('link_down=1')),
      ),
    )
    await t.child.json(paths.revertChange(id), { change: change.id })
    await t.repaired(`! pct config ${t.vmid} | grep -q link_down=1`, { mayAsk: true })
    await passes('web', faultAt)
    await t.resolved()
  }),
  drill('guest-with-services-killed', 0, async (t, { nameOf, answers }) => {
    await t.child.json(paths.restartPolicy(t.vmid), { policy: 'unless-stopped' })
    await t.cause(kill(t))
    const { evidence } = await t.noticed(DOWN)
    t.demand(
      evidence.some(({ value }) => value.includes(nameOf('web'))),
      'the incident lists no service',
    )
    await t.repaired(t.isRunning)
    // The guest may be back before a check has failed twice, and that check is never down.
    const repairedAt = t.clock.now()
    for (const service of ['web', 'dns', 'app'] as const) await answers(service, repairedAt)
    await t.resolved()
  }),
  drill(
    'nginx-misconfigured',
    0,
    async (t) => {
      const file = '/etc/nginx/conf.d/drill.conf'
      await t.cause(inside(t, `echo nonsense > ${file}; kill -KILL $(pidof nginx)`))
      const { id } = await t.noticed('check.down', { says: UNIT_FAILED })
      await t.until(
        'Jarvis gives up',
        () => t.seen.open.some((one) => one.id === id && one.state === 'escalated'),
        minutes(8),
      )
      await t.alerted()
      await t.sh(inside(t, `rm ${file}; systemctl restart nginx`))
      await t.resolved()
    },
    // The second says that it was not repaired.
    2,
  ),

  drill(
    'volume-full',
    1,
    full(
      'for size in 1M 1K; do dd if=/dev/zero of=$size bs=$size 2>/dev/null || sync $size; done',
      /100 ?% full/,
    ),
  ),
  drill('storage-lost', 1, async (t, { nameOf }) => {
    // As with a dead NAS: Proxmox finds the storage offline, and writes to it hang.
    const [folder, mount] = [folderOf(storageOf(t)), `/proc/${t.pid}/root${DATA}`]
    const restore = `if mountpoint -q ${folder}.away; then
      mount --bind ${folder}.away ${folder}; umount -l ${folder}.away; rmdir ${folder}.away; fsfreeze -u ${mount}
    fi`
    t.undo.push(() => t.target.sh(restore))
    await t.cause(`mkdir ${folder}.away; mount --bind ${folder} ${folder}.away
      umount -l ${folder}; fsfreeze -f ${mount}`)
    const { id } = await t.noticed('storage.away', { on: [storageKeyOf(t)] })
    await listsAffected(t, id, nameOf('app'))
    await leftToOwner(t, restore)
  }),

  drill('no-inodes', 2, full('i=0; while true 2>/dev/null > $i; do i=$((i + 1)); done', /inodes/)),
  drill('docker-loop', 2, async (t, { nameOf }) => {
    await t.cause(
      inside(t, `touch ${DATA}/broken; kill -KILL $(docker inspect -f {{.State.Pid}} app)`),
    )
    const { id } = await t.noticed('guest.docker-loop', { says: /restart loop \(app\)/ })
    await listsAffected(t, id, nameOf('app'))
    await leftToOwner(t, inside(t, `rm ${DATA}/broken; docker restart app`))
  }),
  {
    ...drill('services-in-backup', 1, async (t, { passes }) => {
      const stoppedAt = t.clock.now()
      await t.cause(`${vzdump(t.vmid, NAME)} --mode stop`)
      await passes('web', stoppedAt)
      await t.quiet(t.isRunning)
    }),
    is: 'intended',
  },
]
