/** Faults of the drill's own guests and storages. */
import { minutes, seconds } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { DISK_MIB } from './boot-sector.ts'
import { watchTasks } from './jobs.ts'
import { diskOf, folderOf, type GuestSpec } from './pool.ts'
import type { LiveDrill, Trial } from './trial.ts'

export const container = (name: string): GuestSpec => ({ name, type: 'lxc' })
export const machine = (name: string): GuestSpec => ({ name, type: 'qemu' })

export const fault = (
  name: string,
  guest: LiveDrill['guest'],
  run: LiveDrill['run'],
  more: Partial<LiveDrill> = {},
): LiveDrill => ({ name, is: 'fault', guest, run, ...more })

export const DOWN = ['guest.crashed', 'guest.stopped']
export const kill = (t: Trial): string => `kill -KILL ${t.pid}`

/** The kernel kills processes until the rest fits. The limit ends with the guest's control group. */
const starve = ({ guest: { type, vmid } }: Trial): string =>
  `cd /sys/fs/cgroup/${type === 'lxc' ? `lxc/${vmid}` : `qemu.slice/${vmid}.scope`}
  echo 0 > memory.swap.max || true
  echo 0 > memory.max || true`

const setPolicy = (t: Trial, policy: string): Promise<unknown> =>
  t.child.json(paths.restartPolicy(t.vmid), { policy })

/** What the owner does after an alert that no runbook answers. */
export const startByButton = async (t: Trial, restore?: string): Promise<void> => {
  await t.alerted()
  await t.leftOff()
  if (restore) await t.sh(restore)
  await t.pressStart()
  await t.resolved()
}

/** `needsEvidence`: without crash evidence, the journal has the same lines as for a shutdown. */
const crash = (
  name: string,
  guest: GuestSpec,
  script: (t: Trial) => string,
  { says = /crashed/, needsEvidence = true } = {},
): LiveDrill => {
  const run = async (t: Trial): Promise<void> => {
    const isKnown = t.hasEvidence || !needsEvidence
    await t.timed(async () => {
      await t.down()
      t.result.byHandS = await t.up()
      // Anywhere in the 10 s between two reports of pvestatd, not just after the one that `up` saw.
      await t.pause(Math.random() * seconds(10))
      await t.cause(script(t))
      await t.noticed(DOWN, { says: isKnown ? says : /unknown reason/ })
      if (isKnown) await t.repaired(t.isRunning)
    })
    await (isKnown ? t.resolved() : startByButton(t))
  }
  return fault(name, guest, run, { runs: 'timed' })
}

/** Restarts also without crash evidence, for drills that are about something else. */
const upAndRestarting = async (t: Trial): Promise<void> => {
  await t.up()
  if (!t.hasEvidence) await setPolicy(t, 'unless-stopped')
}

const killAndRepair = async (t: Trial, script = kill(t)): Promise<void> => {
  await t.cause(script)
  await t.noticed(DOWN)
  await t.repaired(t.isRunning)
  await t.resolved()
}

/** The container logs nothing about its end, as on a node without crash evidence. */
const upWithoutEvidence = async (t: Trial): Promise<void> => {
  const file = `/etc/pve/lxc/${t.vmid}.conf`
  await t.sh(`grep -q ^lxc.log.level ${file} || echo 'lxc.log.level: ERROR' >> ${file}`)
  await t.up()
}

const failStart = (t: Trial, script: string): Promise<void> =>
  t.cause(async () => {
    await t.sh(script)
    const start = t.target.write('post', `${t.guest.path}/status/start`)
    t.demand(
      await start.then(
        () => false,
        () => true,
      ),
      'the start did not fail',
    )
  }, 'end')

const countStarts = async ({ target, vmid }: Trial): Promise<number> => {
  const filter = { vmid, typefilter: 'qmstart', source: 'all' }
  return (await target.get<unknown[]>(`/nodes/${target.node}/tasks`, filter)).length
}

/** `meanwhile` kills the guest and Jarvis. */
const whileDown = (name: string, meanwhile: (t: Trial) => Promise<void>): LiveDrill =>
  fault(
    name,
    machine('jarvis-down'),
    async (t) => {
      await upAndRestarting(t)
      const before = await countStarts(t)
      await t.cause(async () => {
        try {
          await meanwhile(t)
        } finally {
          await t.child.kill()
          await t.child.start()
        }
      })
      await t.noticed(DOWN)
      await t.repaired(t.isRunning)
      await t.resolved()
      const starts = (await countStarts(t)) - before
      t.demand(starts === 1, `the guest was started ${starts} times`)
    },
    { runs: 'alone' },
  )

const OUT_OF_MEMORY = { says: /out of memory/, needsEvidence: false }
const writer: GuestSpec = { ...machine('writer'), writes: true }
const resize = ({ guest }: Trial, size: string): string =>
  `mount -o remount,size=${size} ${folderOf(guest.storage)}`

// A guest has two crashes at most, because the third within an hour is a crash loop.
export const guestFaults: LiveDrill[] = [
  crash('qemu-killed', machine('killed'), kill),
  crash('init-killed', container('first'), kill),
  crash(
    'qemu-segfault',
    machine('killed'),
    (t) => `prlimit --core=0 --pid ${t.pid}; kill -SEGV ${t.pid}`,
  ),
  crash(
    'lxc-start-killed',
    container('first'),
    (t) => `kill -KILL $(systemctl show -P MainPID pve-container@${t.vmid} | grep -vx 0)`,
    { needsEvidence: false },
  ),
  crash('vm-out-of-memory', machine('memory'), starve, OUT_OF_MEMORY),
  crash('container-out-of-memory', container('second'), starve, OUT_OF_MEMORY),

  fault('unknown-cause', container('third'), async (t) => {
    await upWithoutEvidence(t)
    await t.cause(kill(t))
    await t.noticed('guest.stopped', { says: /unknown reason/ })
    await startByButton(t)
  }),
  fault('policy-unless-stopped', container('third'), async (t) => {
    await upWithoutEvidence(t)
    await setPolicy(t, 'unless-stopped')
    await killAndRepair(t)
  }),
  fault('disk-full', container('third'), async (t) => {
    await t.up()
    const inside = `lxc-attach -n ${t.vmid} --`
    const free = `$(${inside} df -Pk / | awk 'NR == 2 { print $4 }')`
    await t.cause(
      `${inside} fallocate -l ${free}K /filler || ${inside} dd if=/dev/urandom of=/filler bs=1M count=1024 || true`,
      'end',
    )
    const { id } = await t.noticed('guest.disk')
    await t.child.json(paths.incidentRepair(id, 'grow-disk'), {})
    await t.repaired(`test ${free} -gt 1000000`, { mayAsk: true })
    await t.alerted()
  }),
  fault('policy-always', machine('policy'), async (t) => {
    await t.up()
    await setPolicy(t, 'always')
    await killAndRepair(t, `echo system_powerdown | qm monitor ${t.vmid}`)
  }),
  fault('policy-no', machine('policy'), async (t) => {
    await t.up()
    await setPolicy(t, 'no')
    await t.cause(starve(t))
    await t.noticed(DOWN, OUT_OF_MEMORY)
    await startByButton(t)
  }),
  fault('protected-guest', machine('dns'), async (t) => {
    // A token for a pool may not set tags on a guest that is still being created.
    await t.sh(`qm set ${t.vmid} --tags protected`)
    await upAndRestarting(t)
    await killAndRepair(t)
  }),
  fault('other-guest', { ...machine('other'), isFenced: true }, async (t) => {
    await t.up()
    await t.cause(starve(t))
    await t.noticed(DOWN, OUT_OF_MEMORY)
    await t.alerted()
    await t.leftOff()
  }),
  fault('crash-loop', machine('loop'), async (t) => {
    await upAndRestarting(t)
    await killAndRepair(t)
    await killAndRepair(t)
    Object.assign(t.result, { incidentS: undefined, alertS: undefined, repairS: undefined })
    await t.cause(kill(t))
    await t.noticed('guest.crash-loop')
    await t.alerted()
    await t.leftOff()
  }),
  fault('missing-bridge', machine('bridge'), async (t) => {
    await t.down()
    await failStart(t, `qm set ${t.vmid} --net0 virtio,bridge=vmbr4093`)
    await t.noticed(DOWN, { says: /bridge/ })
    await startByButton(t, `qm set ${t.vmid} --delete net0`)
  }),
  fault('missing-volume', machine('volume'), async (t) => {
    const disk = diskOf(t.guest)
    const restore = `test -e ${disk} || mv ${disk}.away ${disk}`
    await t.down()
    t.undo.push(() => t.target.sh(restore))
    await failStart(t, `mv ${disk} ${disk}.away`)
    await t.noticed(DOWN, { says: /volume|disk/ })
    await startByButton(t, restore)
  }),
  fault('storage-offline', writer, async (t) => {
    const folder = folderOf(t.guest.storage)
    const restore = `if mountpoint -q ${folder}.away; then mount --bind ${folder}.away ${folder}; umount ${folder}.away; rmdir ${folder}.away; fi`
    await t.down()
    t.undo.push(() => t.target.sh(restore))
    await failStart(
      t,
      `mkdir ${folder}.away; mount --bind ${folder} ${folder}.away; umount ${folder}`,
    )
    await t.noticed(DOWN, { says: /storage/ })
    await t.alerted()
    await t.leftOff()
    await t.sh(restore)
    await t.repaired(t.isRunning)
    await t.resolved()
  }),
  fault('io-error', writer, async (t) => {
    await t.up()
    t.undo.push(() => t.target.sh(resize(t, '512M')))
    await t.cause(async () => {
      await t.sh(`fallocate -p -o 4096 -l ${DISK_MIB}M ${diskOf(t.guest)}\n${resize(t, '1M')}`)
      await t.untilNode('the storage fills', `test $(stat -fc %a ${folderOf(t.guest.storage)}) = 0`)
    }, 'end')
    await t.noticed('guest.io-error')
    await t.alerted()
    await t.sh(resize(t, '512M'))
    await t.repaired(`qm status ${t.vmid} --verbose | grep -qx 'qmpstatus: running'`)
    await t.resolved()
  }),
  fault('storage-full', machine('full'), async (t) => {
    const storage = await t.addSmallStorage('iso')
    await t.cause(`fallocate -l 8M ${folderOf(storage)}/filler`)
    await t.noticed('storage.full', {
      on: [`storage/${t.target.node}/${storage}`],
      withinMs: minutes(5),
    })
    await t.alerted()
  }),

  whileDown('crash-while-jarvis-down', async (t) => {
    await t.child.kill()
    await t.sh(kill(t))
    await t.pause(seconds(20))
  }),
  whileDown('jarvis-killed-in-repair', async (t) => {
    const starts = await watchTasks(t, 'qmstart')
    await t.sh(kill(t))
    // A start can end within a second, so the node itself watches for it.
    await t.untilNode(
      'the repair begins',
      `for i in $(seq 200); do ${starts.begun} && exit; sleep 0.05; done; exit 1`,
    )
  }),
]
