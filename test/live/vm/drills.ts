/** What only a VM can suffer, and what must not cost its other applications their data. */
import { minutes } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { awaitNewJob, demandEnd, startJob, watchTasks } from '../jobs.ts'
import { NAME } from '../ownership.ts'
import { folderOf } from '../pool.ts'
import type { LiveDrill, Trial } from '../trial.ts'
import {
  BOOT_MS,
  DOCKER_VM,
  demandRecords,
  publishImage,
  publishWiki,
  runInVm,
  SERVE,
  untilAllPass,
  untilBooted,
  upWithChecks,
  writeRecords,
} from './docker-vm.ts'

/** `work` returns how many records there must be, if that has changed. */
const drill = (name: string, work: (t: Trial) => Promise<number | undefined>): LiveDrill => ({
  name,
  is: 'fault',
  guest: DOCKER_VM,
  runs: 'alone',
  whyNot: ({ cards, vmImage }) => (!cards || !vmImage) && 'needs --network and --vm-image',
  async run(t) {
    await upWithChecks(t)
    const before = await writeRecords(t)
    const count = (await work(t)) ?? before
    await untilAllPass(t)
    await demandRecords(t, count)
  },
})

/** Presses a button of an incident once the incident offers the button, and approves its card. */
const press = async (t: Trial, incident: number, runbook: string): Promise<void> => {
  const button = paths.incidentRepair(incident, runbook)
  const isOffered = async () => (await t.child.html(paths.incident(incident))).includes(button)
  await t.until(`${runbook} is offered`, isOffered, minutes(6))
  await t.child.json(button, {})
  const approval = await t.until('it asks for an approval', () => t.seen.approvals[0])
  await t.child.approve(approval.id, String(t.vmid))
  t.result.approvals += 1
}

const read = (t: Trial, port: number): Promise<string> => runInVm(t, `curl -fs 127.0.0.1:${port}`)

const panic = async (t: Trial): Promise<undefined> => {
  await untilBooted(t)
  const crash = 'sync; sleep 2; echo 0 > /proc/sys/kernel/panic; echo c > /proc/sysrq-trigger'
  await t.cause(() => runInVm(t, `systemd-run sh -c '${crash}'`), 'end')
  const { id } = await t.noticed('check.down', { says: /The VM is frozen/ })
  await t.alerted()
  await press(t, id, 'force-restart')
  await t.resolved(BOOT_MS)
}

const freeze = async (t: Trial): Promise<undefined> => {
  await t.cause(`qm guest cmd ${t.vmid} fsfreeze-freeze`, 'end')
  await t.noticed('guest.frozen-disks', { withinMs: minutes(8) })
  await t.repaired(`qm guest cmd ${t.vmid} fsfreeze-status | grep -q thawed`)
  await t.resolved()
}

const hang = async (t: Trial): Promise<undefined> => {
  const others = 'pgrep -o postgres; pgrep httpd; pgrep busybox'
  await untilBooted(t)
  const before = await runInVm(t, `${others} || :`)
  await t.cause(() => runInVm(t, 'pkill -STOP nginx'), 'end')
  await t.noticed('check.down', { says: /hangs: a signal has stopped/ })
  await t.repaired('true')
  await t.resolved()
  t.demand((await runInVm(t, `${others} || :`)) === before, 'another service was restarted')
}

const badPackage = async (t: Trial): Promise<undefined> => {
  await publishWiki(t, 2, '/bin/false')
  await t.child.json(paths.updatesOf('guests'), { verb: 'update', vmid: t.vmid })
  const { id } = await t.until('it asks for an approval', () => t.seen.approvals[0])
  t.demand(
    (await t.child.html(paths.approval(id))).includes('drill-wiki'),
    'the card names no package',
  )
  const job = await awaitNewJob(t, () => t.child.approve(id, String(t.vmid)))
  await demandEnd(t, job, /rolled back.*wiki.*works again/)
  t.demand((await read(t, 8083)) === '1', 'the wiki is not at its old version')
}

/** The new image crashes only after its update has passed, and the database has written since. */
const badImage = async (t: Trial): Promise<number> => {
  const late =
    'test ! -e /data/due || exit 1; httpd -p $PORT -h /www; trap exit TERM; until test -e /data/due; do sleep 1; done; exit 1'
  await publishImage(t, 'photos', 'late', late)
  await demandEnd(
    t,
    await startJob(t, 'guest_update', { vmids: [t.vmid], images: true }),
    /on probation/,
  )
  const count = await writeRecords(t)
  await untilBooted(t)
  await t.cause(() => runInVm(t, 'touch /opt/photos/data/due'), 'end')
  await t.noticed(['check.down', 'guest.docker-loop'])
  const isOffering = async ({ id }: { id: number }): Promise<boolean> =>
    (await t.child.html(paths.incident(id))).includes(paths.incidentRepair(id, OLD_IMAGE))
  const incident = await t.until('the old image is offered', async () => {
    for (const one of t.seen.open) if (await isOffering(one)) return one.id
    return undefined
  })
  await press(t, incident, OLD_IMAGE)
  await t.until('the old image runs', async () => (await read(t, 8081).catch(() => '')) === 'first')
  await publishImage(t, 'photos', 'first', SERVE)
  return count
}

const OLD_IMAGE = 'revert-images'

const fill = (file: string): string =>
  `fallocate -l $(($(stat -f -c '%a * %S' /) - 8000000)) ${file}`

/** Jarvis is killed while the partition grows. */
const fullDisk = async (t: Trial): Promise<undefined> => {
  const cached = '/var/cache/apt/archives/drill_1_all.deb'
  const sizeOfRoot = async (): Promise<number> => Number(await runInVm(t, 'stat -f -c %b /'))
  const before = await sizeOfRoot()
  await t.cause(() => runInVm(t, `fallocate -l 500M ${cached}; ${fill('/srv/video')}`), 'end')
  await t.noticed('guest.filesystem', { withinMs: minutes(7) })
  await demandEnd(t, await startJob(t, 'space_free', { vmid: t.vmid }), /./)
  await t.resolved(minutes(7))
  const again = `test ! -e ${cached}; test -s /srv/video; ${fill('/srv/video2')}`
  await t.cause(() => runInVm(t, again), 'end')
  const { id } = await t.noticed('guest.filesystem', { withinMs: minutes(7) })
  const resizes = await watchTasks(t, 'resize')
  await press(t, id, 'grow-volume')
  await t.until('the partition grows', () => t.target.holds('pgrep -f "jarvis-disk-gro[w]"'))
  await t.child.kill()
  await t.child.start()
  await t.until('the file system grows', async () => (await sizeOfRoot()) > before)
  await t.resolved(minutes(7))
  await resizes.demandOne()
  await runInVm(t, 'rm /srv/video /srv/video2')
}

const backUp = async (t: Trial): Promise<string> => {
  await t.sh(`vzdump ${t.vmid} --storage ${NAME} --mode snapshot --compress zstd`)
  const file = await t.sh(`ls ${folderOf(NAME)}/dump/vzdump-qemu-${t.vmid}-*.zst | tail -n 1`)
  return `${NAME}:backup/${file.split('/').at(-1)}`
}

const restoreTest = async (t: Trial): Promise<undefined> => {
  const args = { vmid: t.vmid, backup: await backUp(t) }
  await demandEnd(t, await startJob(t, 'backup_test', args), /works: 5 checks passed/)
  await t.untilNode('no copy is left', '! grep -qs jarvis-copy- /etc/pve/qemu-server/*.conf')
}

/** The records from after the backup are meant to go. */
const restoreOver = async (t: Trial): Promise<undefined> => {
  const args = { vmid: t.vmid, backup: await backUp(t) }
  await writeRecords(t)
  await demandEnd(t, await startJob(t, 'guest_restore_over', args), /is restored.*5 checks passed/)
}

export const vmDrills: LiveDrill[] = [
  drill('vm-restore-test', restoreTest),
  drill('vm-restore-over', restoreOver),
  drill('vm-frozen', freeze),
  drill('vm-service-hangs', hang),
  drill('vm-bad-image', badImage),
  drill('vm-disk-full', fullDisk),
  drill('vm-panic', panic),
  drill('vm-bad-package', badPackage),
]
