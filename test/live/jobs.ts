/** Starts the jobs of a drill, kills Jarvis in them, and looks at what they leave on the node. */
import { minutes } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { ownersOfDisks, type Volume } from './judge.ts'
import type { Job } from './observer.ts'
import type { Trial } from './trial.ts'

const JOB_MS = minutes(20)
const MOST_KILLS = 30

/** Calls a tool as the owner. Returns the id of its approval, if it asks for one. */
export const request = async (
  t: Trial,
  tool: string,
  args: object,
): Promise<number | undefined> => {
  const answer = await t.child.json<{ approval?: { id: number } }>(paths.execute(), { tool, args })
  return answer.approval?.id
}

/** Returns the id of the job that `start` causes. Meanwhile Jarvis may repair the guest of an earlier drill. */
export const awaitNewJob = async (t: Trial, start: () => Promise<unknown>): Promise<number> => {
  const last = Math.max(0, ...t.seen.jobs.keys())
  await start()
  const isNew = ({ id, kind }: Job): boolean => id > last && kind !== 'runbook'
  return t.until('the job starts', () => [...t.seen.jobs.values()].find(isNew)?.id)
}

/** Calls a tool as the owner, approves it if it asks, and returns the id of its job. */
export const startJob = (t: Trial, tool: string, args: object): Promise<number> =>
  awaitNewJob(t, async () => {
    const approval = await request(t, tool, args)
    if (approval) await t.child.approve(approval, String(t.vmid))
  })

const endOf = (t: Trial, id: number): Job | undefined =>
  [t.seen.jobs.get(id)].find((job) => job && job.state !== 'running')

export const demandEnd = async (
  t: Trial,
  id: number,
  expected: RegExp,
  ms = JOB_MS,
): Promise<Job> => {
  const job = await t.until(`job ${id} ends`, () => endOf(t, id), ms)
  t.demand(expected.test(job.text ?? ''), `${job.title}: ${job.text}`)
  return job
}

/** Kills Jarvis as soon as `condition` succeeds on the node, and starts it again. */
export const killWhen = async (
  t: Trial,
  id: number,
  what: string,
  condition: string,
): Promise<void> => {
  const isDue = (): Promise<boolean> => {
    const job = endOf(t, id)
    t.demand(!job, `the job ended before ${what}: ${job?.text}`)
    return t.target.holds(condition)
  }
  await t.until(what, isDue, JOB_MS)
  await t.child.kill()
  await t.child.start()
}

/** Kills Jarvis again and again while the job runs. Returns how often. */
export const killOften = async (
  t: Trial,
  id: number,
  leastMs: number,
  mostMs: number,
): Promise<number> => {
  let kills = 0
  for (; !endOf(t, id) && kills < MOST_KILLS; kills++) {
    await t.child.kill()
    await t.child.start()
    await t.pause(leastMs + Math.random() * (mostMs - leastMs))
  }
  return kills
}

/** `begun`: a condition for the node. */
export type NewTasks = { begun: string; count(): Promise<number>; demandOne(): Promise<void> }

/** The tasks of this type that the guest gets from now on. */
export const watchTasks = async (t: Trial, type: string): Promise<NewTasks> => {
  // A task that has ended is in both files for a while.
  const count = `grep -shoE '^UPID:[^ ]*:${type}:${t.vmid}:' /var/log/pve/tasks/active /var/log/pve/tasks/index* | sort -u | wc -l`
  const before = Number(await t.sh(count))
  const countNew = async (): Promise<number> => Number(await t.sh(count)) - before
  return {
    begun: `test $(${count}) -gt ${before}`,
    count: countNew,
    async demandOne() {
      const tasks = await countNew()
      t.demand(tasks === 1, `${type} ran ${tasks} times`)
    },
  }
}

const readDisks = async ({ target, site, vmid }: Trial): Promise<string> => {
  const content = `/nodes/${target.node}/storage/${site.storage}/content`
  const volumes = await target.get<Volume[]>(content, {}, 'drill')
  const guests = await target.get<{ vmid: number }[]>('/cluster/resources', { type: 'vm' })
  return ownersOfDisks(volumes, guests, vmid).join(', ')
}

/** Runs `work`, after which no copy, disk, snapshot or lock may be left. */
export const leavingNothing = async (t: Trial, work: () => Promise<void>): Promise<void> => {
  const before = await readDisks(t)
  await work()
  await t.untilNode('no copy is left', '! grep -qs jarvis-copy- /etc/pve/lxc/*.conf', minutes(3))
  const config = `/etc/pve/lxc/${t.vmid}.conf`
  await t.untilNode('the guest is unlocked', `! grep -q ^lock: ${config}`, minutes(1))
  const hasSnapshot = `grep -q jarvis-update ${config} || lvs -o lv_name | grep -q snap_vm-${t.vmid}-.*jarvis-update`
  t.demand(!(await t.target.holds(hasSnapshot)), 'a snapshot is left')
  const after = await readDisks(t)
  t.demand(after === before, `${t.site.storage} had disks of ${before}, and now of ${after}`)
}
