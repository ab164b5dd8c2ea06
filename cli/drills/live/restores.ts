/** Restores and restore tests of a container with real services. */
import { minutes } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { vzdump } from './backups.ts'
import { median } from './judge.ts'
import type { Job } from './observer.ts'
import { NAME } from './ownership.ts'
import { folderOf, removeGuests } from './pool.ts'
import { DATA, inside, serviceGuest, upWithChecks } from './service-guest.ts'
import type { LiveDrill, Trial } from './trial.ts'

const drill = (name: string, run: LiveDrill['run'], is: LiveDrill['is'] = 'fault'): LiveDrill => ({
  ...{ name, is, guest: serviceGuest(0), runs: 'alone' },
  whyNot: ({ cards }) => !cards && 'needs --network',
  async run(t) {
    await upWithChecks(t, serviceGuest(0), { isForAlarms: false })
    await run(t)
    await t.untilNode('no copy is left', '! grep -qs jarvis-copy- /etc/pve/lxc/*.conf', minutes(3))
  },
})

const ended = (t: Trial, id: number): Promise<Job> =>
  t.until(
    `job ${id} ends`,
    () => [t.seen.jobs.get(id)].find((job) => job && job.state !== 'running'),
    minutes(20),
  )

/** Calls a tool as the owner, approves it if it asks, and returns the id of its job. */
export const startJob = async (t: Trial, tool: string, args: object): Promise<number> => {
  const last = Math.max(0, ...t.seen.jobs.keys())
  const { approval } = await t.child.json<{ approval?: { id: number } }>(paths.execute(), {
    tool,
    args,
  })
  if (approval) await t.child.approve(approval.id, String(t.vmid))
  return t.until(`${tool} starts a job`, () => [...t.seen.jobs.keys()].find((id) => id > last))
}

const runJob = async (t: Trial, tool: string, args: object, expected: RegExp): Promise<Job> => {
  const job = await ended(t, await startJob(t, tool, { vmid: t.vmid, ...args }))
  t.demand(expected.test(job.text ?? ''), `${job.title}: ${job.text}`)
  return job
}

/** Returns its volume and its file. Names have whole seconds. */
const backUp = async (t: Trial): Promise<{ backup: string; file: string }> => {
  await t.sh(vzdump(t.vmid, NAME))
  const file = await t.sh(`ls ${folderOf(NAME)}/dump/vzdump-lxc-${t.vmid}-*.zst | tail -n 1`)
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

export const restoreDrills: LiveDrill[] = [
  drill('restore-over', async (t) => {
    await t.sh(
      inside(t, `mkdir -p ${DATA}/kept; head -c 1000000 /dev/urandom > ${DATA}/kept/photo`),
    )
    const before = await t.sh(inside(t, FILES))
    const { backup } = await backUp(t)
    await t.cause(inside(t, `rm ${DATA}/kept/photo; echo damaged > /etc/nginx/mime.types`))
    await runJob(t, 'guest_restore_over', { backup }, /is restored.*3 checks passed/)
    t.demand((await t.sh(inside(t, FILES))) === before, 'the files differ from those of the backup')
    const saved = await t.sh(`ls ${folderOf(NAME)}/dump/vzdump-lxc-${t.vmid}-*.zst | tail -n 1`)
    const damaged = `tar --zstd -xOf ${saved} ./etc/nginx/mime.types | grep -qx damaged`
    t.demand(await t.target.holds(damaged), 'the state before the restore was not saved')
  }),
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
    for (let kills = 0; t.seen.jobs.get(id)?.state === 'running' && kills < 30; kills++) {
      await t.child.kill()
      await t.child.start()
      t.result.why = `killed ${kills + 1} times`
      await t.pause(1500 + Math.random() * 4500)
    }
    const { text } = await ended(t, id)
    t.demand(WORKS.test(text ?? ''), `${text}`)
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
