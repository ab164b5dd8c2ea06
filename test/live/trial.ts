/** The steps that live drills are written in. Each expectation throws if Jarvis does not meet it. */
import { type Clock, minutes, seconds, sleep } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Child } from './child.ts'
import type { Site } from './discover.ts'
import { findAlarm, findDisorder, jobsOn, type LiveResult } from './judge.ts'
import type { Alert, Observed } from './observer.ts'
import { NAME } from './ownership.ts'
import { addStorage, type Guest, type GuestSpec, removeStorages } from './pool.ts'
import type { Target } from './target.ts'

/** Runs one piece of work after the other. */
export type Queue = <T>(work: () => Promise<T>) => Promise<T>

export type Stage = {
  target: Target
  site: Site
  child: Child
  seen: Observed
  clock: Clock
  signal: AbortSignal
  /** Cuts the power of the node and restores it; undefined = its kernel is told to reset. */
  reset?: (() => Promise<void>) | undefined
  /** A free number. `isOwn` false: Jarvis is kept away from it, as from a guest of the owner. */
  takeVmid(isOwn?: boolean): number
  /** For what is timed, from its start by hand to its repair. */
  timed: Queue
  /** For creating, starting and removing guests: a small node runs into time-outs with several at once. */
  heavy: Queue
}

export type LiveDrill = {
  name: string
  is: LiveResult['is']
  guest: GuestSpec & { isFenced?: true }
  /**
   * `timed`: on a quiet node. `alone`: beside no other drill, because it stops Jarvis or Proxmox.
   * Otherwise beside the drills of other guests.
   */
  runs?: 'timed' | 'alone'
  touchesNode?: true
  /** It also changes the other nodes. */
  touchesCluster?: true
  /** Why it cannot run here. */
  whyNot?(site: Site): string | false
  run(trial: Trial): Promise<void>
}

export type Expected = { says?: RegExp; on?: string[]; withinMs?: number }
export type Trial = ReturnType<typeof createTrial>

const PATIENCE_MS = minutes(4)
/** Longer than Jarvis needs for a guest that is off: 12 s of lag, a poll, and 15 s for an explanation. */
const WATCH_MS = seconds(45)

export const createTrial = (stage: Stage, guest: Guest, result: LiveResult) => {
  const { target, child, seen, clock, signal } = stage
  const { vmid, type, path } = guest
  const object = `guest/${vmid}`
  const pid = type === 'lxc' ? `$(lxc-info -n ${vmid} -pH)` : `$(cat /run/qemu-server/${vmid}.pid)`
  const isRunning = `kill -0 "${pid}"`
  const hasBooted = `lxc-attach -n ${vmid} -- sh -c 'systemctl is-system-running --wait || command -v systemctl || echo running' | grep -qE 'running|degraded'`
  const undo: (() => Promise<unknown>)[] = []
  const expected = new Map<number, string>()
  const approved = new Set<number>()
  let since = clock.now()
  let faultAt = since
  let usedJob = 0

  const secondsTo = (at: number): number => Math.max(0, Math.round((at - faultAt) / 100) / 10)
  const pause = (ms: number): Promise<void> => sleep(clock, ms, signal)
  const sh = (script: string): Promise<string> => target.sh(script, { signal })
  const demand = (isMet: unknown, otherwise: string): void => {
    if (!isMet) throw new Error(otherwise)
  }
  const until = async <T>(
    what: string,
    look: () => T | false | undefined | Promise<T | false | undefined>,
    ms = PATIENCE_MS,
  ): Promise<T> => {
    for (const end = clock.now() + ms; clock.now() < end; await pause(500)) {
      const found = await look()
      if (found) return found
    }
    throw new Error(`${what}: not within ${ms / 1000} s`)
  }
  const untilNode = (what: string, script: string, ms?: number): Promise<boolean> =>
    until(
      what,
      async () => (await target.holds(script).catch(() => false)) || pause(1500).then(() => false),
      ms,
    )
  const untilShown = (condition: string): Promise<boolean> =>
    until(`Jarvis shows the guest as ${condition}`, () =>
      seen.cluster.guests.some((g) => g.vmid === vmid && g.condition === condition),
    )
  const alertsOf = (id: number): Alert[] =>
    seen.alerts.filter((a) => a.incident === id && a.at >= since)

  return {
    ...stage,
    ...{ guest, vmid, object, pid, isRunning, result, undo },
    ...{ sh, pause, demand, until, untilNode, untilShown },
    hasEvidence: stage.site.evidence === 'on',

    /** Starts the guest if it is off, and waits until it has booted. Returns the seconds of the start. */
    async up(): Promise<number | undefined> {
      const start = async (): Promise<number> => {
        const began = clock.now()
        await target.write('post', `${path}/status/start`)
        const tookS = Math.round((clock.now() - began) / 100) / 10
        if (type === 'lxc') await untilNode('the container boots', hasBooted)
        return tookS
      }
      // Proxmox gives a storage 2 s to answer. Jarvis rightly reports a start that fails for that.
      const again = async (): Promise<number> => {
        await pause(seconds(15))
        const tookS = await stage.heavy(start)
        await untilShown('running')
        await pause(seconds(30))
        return tookS
      }
      const tookS = (await target.holds(isRunning))
        ? undefined
        : await stage.heavy(start).catch(again)
      if (type === 'lxc') await untilNode('the container boots', hasBooted)
      await untilShown('running')
      return tookS
    },
    async down(): Promise<void> {
      if (await target.holds(isRunning)) await target.write('post', `${path}/status/stop`)
      await untilShown('stopped')
    },
    /** Adds a storage of 8 MiB until the end of the drill, and returns its name. */
    async addSmallStorage(content: string): Promise<string> {
      const storage = `${NAME}-${stage.takeVmid()}`
      undo.push(() => removeStorages(target, storage))
      await addStorage(target, storage, content, '8M')
      return storage
    },
    /** The fault or operation. Times count from its start, or from its end if it fails only then. */
    async cause(
      work: string | (() => Promise<unknown>),
      from: 'start' | 'end' = 'start',
    ): Promise<void> {
      since = faultAt = clock.now()
      expected.clear()
      await (typeof work === 'string' ? sh(work) : work())
      if (from === 'end') faultAt = clock.now()
    },

    /** An incident of one of these kinds opens. `alerted` and `resolved` check its messages. */
    async noticed(
      kinds: string | string[],
      { says = /./, on = [object], withinMs }: Expected = {},
    ) {
      const all = () => seen.incidents.filter((i) => i.at >= since && on.includes(i.object))
      const found = await until(
        `incident ${kinds} ${says}`,
        () => all().find((i) => [kinds].flat().includes(i.kind) && says.test(i.says)),
        withinMs,
      ).catch((error: Error) => {
        throw new Error(
          [error.message, ...all().map((i) => `seen: ${i.kind}, ${i.says}`)].join('; '),
        )
      })
      result.incidentS ??= secondsTo(found.at)
      expected.set(found.id, found.kind)
      return found
    },
    /** Each incident so far has sent a message whose link works. */
    async alerted(): Promise<void> {
      for (const [id, kind] of expected) {
        const alert = await until(`alert for ${kind}`, () => alertsOf(id)[0], minutes(2))
        result.alertS ??= secondsTo(alert.at)
        await child.html(alert.url ?? 'no link')
      }
    },
    /** A runbook has done and verified its steps, and `proof` succeeds on the node. */
    async repaired(
      proof: string,
      { mayAsk = false, on = [object], title = /./ } = {},
    ): Promise<void> {
      const job = await until('repair', async () => {
        const job = jobsOn(seen, on, since).find((j) => j.id > usedJob && title.test(j.title))
        const running = job?.steps.find(({ state }) => state === 'running')
        const asked = seen.approvals.find(({ id }) => running?.text === `waits for approval #${id}`)
        demand(!asked || mayAsk, `${asked?.tool} waits for an approval`)
        if (asked && !approved.has(asked.id)) {
          result.approvals = approved.add(asked.id).size
          await child.approve(asked.id)
        }
        demand(job?.state !== 'failed', `${job?.title}: ${job?.text}`)
        const steps = job?.steps.filter(({ name }) => /^\d/.test(name)) ?? []
        return steps.every(({ state }) => state === 'done') && job && { ...job, steps }
      })
      usedJob = job.id
      demand(
        job.steps.some(({ text }) => text !== 'not needed'),
        `${job.title}: changed nothing`,
      )
      demand(
        await target.holds(proof),
        `Jarvis reports a repair, but on the node this fails: ${proof}`,
      )
      result.repairS = secondsTo(Date.parse(job.steps.at(-1)?.ended ?? ''))
      result.repairs.push(job.title.split(' (')[0]!)
    },
    /** The title of a repair that has begun since the last one. */
    repairBegun: (): string | undefined =>
      jobsOn(seen, [object], since).find(({ id }) => id > usedJob)?.title,
    /** No further repair begins, and the guest stays off. */
    async leftOff(): Promise<void> {
      await pause(seconds(20))
      demand(!this.repairBegun(), `false repair: ${this.repairBegun()}`)
      demand(!(await target.holds(isRunning)), 'the guest runs again')
    },
    async pressStart(): Promise<void> {
      await child.json(paths.guestAction(vmid, 'start'), {})
      await untilNode('the Start button starts the guest', isRunning)
    },
    /** Each incident so far is resolved, with its messages in order. */
    async resolved(ms?: number): Promise<void> {
      await this.alerted()
      for (const [id, kind] of expected) {
        await until(`recovery of ${kind}`, () => alertsOf(id).some((a) => a.topic === 'over'), ms)
        const disorder = findDisorder(alertsOf(id))
        demand(!disorder, `${disorder}`)
      }
      for (const id of expected.keys())
        await until('the incident ends', () => !seen.open.some((i) => i.id === id), minutes(6))
    },
    /** Neither alarm nor repair follows, and `proof` then succeeds on the node. */
    async quiet(proof: string, { on = [object], mayRecord = false } = {}): Promise<void> {
      await pause(WATCH_MS)
      const alarm = findAlarm(seen, on, since, mayRecord)
      demand(!alarm, `false ${alarm}`)
      demand(await target.holds(proof), `on the node this fails: ${proof}`)
    },
    subjects: (): string[] => [...expected.keys()].flatMap(alertsOf).map(({ subject }) => subject),
  }
}
