/** Restores and restore tests of a container with real services. */
import { vzdump } from './backups.ts'
import { demandEnd, killOften, killWhen, leavingNothing, startJob, watchTasks } from './jobs.ts'
import { median } from './judge.ts'
import type { Job } from './observer.ts'
import { NAME } from './ownership.ts'
import { folderOf, removeGuests } from './pool.ts'
import { DATA, inside, serviceGuest, upWithChecks } from './service-guest.ts'
import type { LiveDrill, Trial } from './trial.ts'

const drill = (name: string, run: LiveDrill['run'], is: LiveDrill['is'] = 'fault'): LiveDrill => ({
  name,
  is,
  guest: serviceGuest(0),
  runs: 'alone',
  whyNot: ({ cards }) => !cards && 'needs --network',
  async run(t) {
    await upWithChecks(t, serviceGuest(0), { isForAlarms: false })
    await leavingNothing(t, () => run(t))
  },
})

const runJob = async (t: Trial, tool: string, args: object, expected: RegExp): Promise<Job> =>
  demandEnd(t, await startJob(t, tool, { vmid: t.vmid, ...args }), expected)

const newestFile = (t: Trial): Promise<string> =>
  t.sh(`ls ${folderOf(NAME)}/dump/vzdump-lxc-${t.vmid}-*.zst | tail -n 1`)

/** Returns its volume and its file. Names have whole seconds. */
const backUp = async (t: Trial): Promise<{ backup: string; file: string }> => {
  await t.sh(vzdump(t.vmid, NAME))
  const file = await newestFile(t)
  return { file, backup: `${NAME}:backup/${file.split('/').at(-1)}` }
}

const cutOff = (t: Trial, file: string) =>
  t.sh(`truncate -s $(($(stat -c %s ${file}) / 2)) ${file}`)

const FILES = `find /etc/nginx /var/www ${DATA}/kept -type f | sort | xargs sha256sum | sha256sum`
const BAD_CONFIG = '/etc/nginx/conf.d/drill.conf'
const WORKS = /works: 3 checks passed/

/** As an admin would type it. */
const testByHand = (t: Trial, backup: string, vmid: number, card: string): string => {
  const copy = { vmid }
  const answers = `curl -fs 127.0.0.1 && curl -fs 127.0.0.1:8080/cgi-bin/app && ss -lun | grep -q :53`
  return `pct restore ${vmid} ${backup} --storage ${t.site.storage} --pool ${NAME} --onboot 0
    pct set ${vmid} --net0 ${card},link_down=1
    pct start ${vmid}
    for i in $(seq 600); do ${inside(copy, answers)} >/dev/null && break; sleep 0.2; done
    pct stop ${vmid}
    pct destroy ${vmid} --purge`
}

const MOST_RATIO = 1.3

const restoreOver = async (t: Trial, { killsJarvis = false } = {}): Promise<void> => {
  await t.sh(inside(t, `mkdir -p ${DATA}/kept; head -c 1000000 /dev/urandom > ${DATA}/kept/photo`))
  const before = await t.sh(inside(t, FILES))
  const { backup, file } = await backUp(t)
  await t.cause(inside(t, `rm ${DATA}/kept/photo; echo damaged > /etc/nginx/mime.types`))
  const saves = await watchTasks(t, 'vzdump')
  const restores = await watchTasks(t, 'vzrestore')
  const id = await startJob(t, 'guest_restore_over', { vmid: t.vmid, backup })
  if (killsJarvis) {
    await killWhen(t, id, 'the present state is saved', saves.begun)
    await killWhen(t, id, 'the guest is overwritten', restores.begun)
  }
  await demandEnd(t, id, /is restored.*3 checks passed/)
  await saves.demandOne()
  await restores.demandOne()
  t.demand((await t.sh(inside(t, FILES))) === before, 'the files differ from those of the backup')
  t.demand(await t.target.holds(`test -s ${file}`), 'the backup is gone')
  const saved = await newestFile(t)
  const damaged = await t.sh(`tar --zstd -xOf ${saved} ./etc/nginx/mime.types`)
  t.demand(damaged === 'damaged', 'the state before the restore was not saved')
  t.demand(await t.target.holds(`test -e ${saved}.protected`), 'the saved state is not protected')
}

export const restoreDrills: LiveDrill[] = [
  drill('restore-over', (t) => restoreOver(t)),
  drill('jarvis-killed-in-restore', (t) => restoreOver(t, { killsJarvis: true })),
  drill('corrupt-backup', async (t) => {
    const { backup, file } = await backUp(t)
    const pid = await t.sh(`echo ${t.pid}`)
    await t.cause(() => cutOff(t, file))
    await runJob(t, 'backup_test', {}, /cannot be restored/)
    await t.noticed('backup.test-failed')
    await t.alerted()
    await runJob(t, 'guest_restore_over', { backup }, /cannot be restored/)
    t.demand(await t.target.holds(`test ${t.pid} = ${pid}`), 'the original was touched')
    await backUp(t)
    await runJob(t, 'backup_test', {}, WORKS)
    await t.resolved()
  }),
  drill('good-backup-among-three', async (t) => {
    const good = await backUp(t)
    await t.sh(inside(t, `echo nonsense > ${BAD_CONFIG}`))
    await backUp(t)
    await t.sh(inside(t, `rm ${BAD_CONFIG}`))
    await cutOff(t, (await backUp(t)).file)
    const { steps } = await runJob(
      t,
      'backup_find_working',
      {},
      /3 checks passed.*loses up to 1 hour/,
    )
    const said = steps
      .slice(0, 3)
      .map(({ text }) => text)
      .join(' | ')
    t.demand(
      /^failed.*cannot be restored.*\| failed.*nginx.service has failed.*\| passed/.test(said),
      said,
    )
    await runJob(t, 'backup_test', { backup: good.backup }, WORKS)
  }),
  drill(
    'copy-is-cut-off',
    async (t) => {
      t.demand(await t.target.holds('command -v tcpdump'), 'needs tcpdump on the node')
      const shared = `${folderOf(NAME)}/shared`
      const card = await t.sh(`pct config ${t.vmid} | grep ^net0:`)
      const [, bridge, mac] = /bridge=([\w.-]+).*hwaddr=([\w:]+)/.exec(card) ?? []
      await t.down()
      t.undo.push(() =>
        t.target.sh(`pct stop ${t.vmid} || true; pct set ${t.vmid} --delete mp1,dev0`),
      )
      await t.sh(
        `mkdir -p ${shared}; pct set ${t.vmid} --mp1 ${shared},mp=/mnt/shared --dev0 /dev/fuse`,
      )
      await backUp(t)
      // The copy has the address of the original, which is off.
      const capture = `${folderOf(NAME)}/frames.pcap`
      const frames = async () => Number(await t.sh(`tcpdump -nr ${capture} | wc -l`))
      t.undo.push(() => t.target.holds(`systemctl stop ${NAME}-backup`))
      await t.sh(
        `systemd-run --collect --unit ${NAME}-backup tcpdump -Z root --immediate-mode -U -i ${bridge} -w ${capture} ether src ${mac}`,
      )
      await runJob(t, 'backup_test', {}, /3 checks passed; without mp1, dev0/)
      t.demand((await frames()) === 0, 'a frame of the copy has reached the bridge')
      await t.up()
      await t.until('the capture sees the original', async () => (await frames()) > 0)
    },
    'intended',
  ),
  drill('jarvis-killed-in-test', async (t) => {
    await backUp(t)
    const id = await startJob(t, 'backup_test', { vmid: t.vmid })
    t.result.why = `killed ${await killOften(t, id, 1500, 6000)} times`
    await demandEnd(t, id, WORKS)
  }),
  drill(
    'restore-test-time',
    async (t) => {
      const { backup } = await backUp(t)
      const card = await t.sh(`pct config ${t.vmid} | sed -n 's/^net0: //p'`)
      const [byHand, byJarvis]: [number[], number[]] = [[], []]
      for (let round = 0; round < 3; round++) {
        const vmid = t.takeVmid()
        t.undo.push(() => removeGuests(t.target, [vmid]))
        const began = t.clock.now()
        await t.sh(testByHand(t, backup, vmid, card))
        byHand.push((t.clock.now() - began) / 1000)
        const asked = t.clock.now()
        const { steps } = await runJob(t, 'backup_test', { storage: t.site.storage }, WORKS)
        byJarvis.push((Date.parse(steps.at(-1)?.ended ?? '') - asked) / 1000)
      }
      const ratio = median(byJarvis) / median(byHand)
      t.result.why = `${median(byJarvis)} s, by hand ${median(byHand)} s: ${ratio.toFixed(2)} × (medians of 3; target ${MOST_RATIO}${ratio > MOST_RATIO ? ', MISSED' : ''})`
    },
    'intended',
  ),
]
