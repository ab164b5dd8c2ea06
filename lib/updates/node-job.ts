/** Updates nodes one after the other, and reboots those with a new kernel. Nothing can undo it. */
import { minutes, seconds, sleep } from '../base/clock.ts'
import { AppError, toAppError } from '../base/errors.ts'
import { count } from '../base/format.ts'
import { textIn } from '../base/sites.ts'
import type { NodeFacts } from '../cluster/probes/topics.ts'
import { countVotes } from '../cluster/state/votes.ts'
import { rebootNode } from '../job-steps/destroy.ts'
import { requireApproval } from '../job-steps/guard.ts'
import { holdsIn } from '../job-steps/holds.ts'
import { isRunning, startGuest, taskType } from '../job-steps/power.ts'
import { memoryOf, recall, repeatable } from '../job-steps/step.ts'
import { runTask } from '../job-steps/task.ts'
import type { InSite, JobSite, Step } from '../job-steps/types.ts'
import { defineJob, type JobKind, type JobStep } from '../jobs/types.ts'
import type { GuestRef } from '../proxmox/guests.ts'
import type { JobServices } from '../restores/services.ts'
import { download, install } from './manager.ts'
import { windUpNodes } from './node-wind-up.ts'
import { countPackages, type Package } from './packages.ts'
import { updatesTarget, whyNotResumed } from './results.ts'

export type NodeUpdate = {
  node: string
  run: string
  packages: Package[]
  reboots: boolean
  /** The guests that leave it before the reboot, and where to. The others go down with it. */
  moves: (GuestRef & { to: string })[]
}
export type NodesInput = InSite & { label: string; nodes: NodeUpdate[] }

const SERVICES = ['pve-cluster', 'pvedaemon', 'pveproxy', 'pvestatd']
/** Its guests shut down one after the other, and a server with much memory boots slowly. */
const BOOT_MS = minutes(30)
const BUSY = /^(?:vzdump|(?:q|vz)migrate|(?:qm|vz)restore|startall)$/

/** Asks until `whyNot` has no reason. A failed request is one. */
const awaitNode = async (
  { clock }: JobSite,
  step: Step,
  limitMs: number,
  whyNot: () => Promise<string | undefined>,
): Promise<void> => {
  const end = clock.monotonic() + limitMs
  for (;;) {
    const reason = await whyNot().catch((thrown) => toAppError(thrown).message)
    if (!reason) return
    if (clock.monotonic() > end)
      throw new AppError('failed', reason, { next: 'No further node is updated.' })
    step.report(`waits: ${reason}`)
    await sleep(clock, seconds(2), step.signal)
  }
}

const whyUnwell = async ({ proxmox }: JobSite, node: string) => {
  const { cluster, nodes } = await proxmox.cluster.status({ node })
  if (cluster && !(cluster.quorate && nodes.some(({ name, online }) => name === node && online)))
    return `${node} has no quorum.`
  const services = await proxmox.nodes.services(node)
  const down = SERVICES.find(
    (name) => services.find((s) => s.service === name)?.state !== 'running',
  )
  return down && `${down} does not run on ${node}.`
}

const whyBusy = async ({ proxmox }: JobSite, node: string) => {
  const tasks = await proxmox.nodes.tasks(node, { source: 'active' })
  const busy = tasks.find(({ type, endtime }) => endtime === undefined && BUSY.test(type))
  return busy && `The task ${busy.type} runs on ${node}.`
}

const whyNeeded = async ({ proxmox: { cluster } }: JobSite, node: string) => {
  const [status, votes, device] = await Promise.all([
    cluster.status(),
    cluster.votes().catch(() => undefined),
    cluster.quorumDevice().catch(() => undefined),
  ])
  const sum = countVotes(status, { votes, device })
  return sum && sum.online - (votes?.get(node) ?? 1) < sum.needed
    ? `${node} is not rebooted: the cluster would lose quorum.`
    : undefined
}

/** Asks the node itself, because the list of the cluster lags behind. */
const runningOn = async ({ proxmox }: JobSite, node: string): Promise<GuestRef[]> => {
  const lists = await Promise.all([
    proxmox.guests.list(node, 'qemu'),
    proxmox.guests.list(node, 'lxc'),
  ])
  return lists
    .flat()
    .filter(({ status }) => status === 'running')
    .map(({ vmid, type: kind }) => ({ node, kind, vmid }))
}

const migrate = (site: JobSite, step: Step, ref: GuestRef, target: string): Promise<void> => {
  const task = { ...ref, name: `migrate ${ref.vmid}`, type: taskType(ref, 'migrate') }
  return runTask(site, step, task, {
    // A container is restarted for it.
    prove: async () => requireApproval(step),
    async begin() {
      const running = await isRunning(site, ref)
      const withLocalDisks = ref.kind === 'qemu' && running ? true : undefined
      return site.proxmox.guests.migrate(ref, { target, running, withLocalDisks })
    },
  })
}

/** The reboot: when it was asked for, the uptime then, and the guests that went down with it. */
export type Asked = { at: number; uptime: number; guests: GuestRef[] }

const stepsOf = (
  services: JobServices,
  input: NodesInput,
  update: NodeUpdate,
): JobStep<NodesInput>[] => {
  const { node, run, packages, reboots, moves } = update
  const site = () => services.siteOf(input.site)
  const stage = (title: string, work: (step: Step) => Promise<string>): JobStep<NodesInput> =>
    repeatable(`${title} ${node}`, work, { title, phase: node })
  const silence = ({ job }: Step, guests: readonly GuestRef[]): void => {
    for (const { vmid } of guests) services.work.begin(job, input.site, vmid)
  }
  const verify = async (step: Step): Promise<string> => {
    await awaitNode(site(), step, minutes(3), () => whyUnwell(site(), node))
    site().cluster.probeAgain(node, 'updates', 'securityUpdates' as keyof NodeFacts)
    return `${node} is updated: ${countPackages(packages)}. Its services run.`
  }

  const reboot = async (step: Step): Promise<string> => {
    const { proxmox, clock } = site()
    const memory = memoryOf<Asked>(step, 'asked')
    if (!memory.get()) {
      const whyNot = async () => (await whyNeeded(site(), node)) ?? whyBusy(site(), node)
      await awaitNode(site(), step, BOOT_MS, whyNot)
      const guests = await runningOn(site(), node)
      const { uptime } = await proxmox.nodes.status(node)
      // Stored first: Jarvis may go down with the node, and must never reboot it twice.
      await rebootNode(site(), step, node, () => memory.set({ at: clock.now(), uptime, guests }))
    }
    const asked = memory.get()!
    silence(step, asked.guests)
    await awaitNode(site(), step, BOOT_MS, async () => {
      const { uptime } = await proxmox.nodes.status(node)
      const isNew = uptime < asked.uptime / 2 + (clock.now() - asked.at) / 1000
      return isNew ? whyUnwell(site(), node) : `${node} has not rebooted.`
    })
    return 'it is back'
  }

  const bringBack = async (step: Step): Promise<string> => {
    const { guests } = recall<Asked>(step, `Reboot ${node}`, 'asked')!
    silence(step, [...guests, ...moves])
    // Proxmox starts those with "Start at boot" in their order.
    await awaitNode(site(), step, BOOT_MS, () => whyBusy(site(), node))
    const { guests: rows } = await site().proxmox.cluster.resources()
    // HA places and starts its own guests.
    const own = guests.filter((g) => rows.some((r) => r.vmid === g.vmid && r.node === node))
    for (const ref of own)
      await startGuest(site(), step, ref).catch(async (thrown) => {
        if (!(await isRunning(site(), ref))) throw thrown
      })
    for (const { to, ...ref } of moves) await migrate(site(), step, { ...ref, node: to }, node)
    services.work.end(step.job)
    return `${node} is updated and rebooted: ${countPackages(packages)}, ${count(guests.length + moves.length, 'guest')} back.`
  }

  const updating = [
    stage('Download', async (step) => {
      await awaitNode(site(), step, minutes(1), () => whyUnwell(site(), node))
      return countPackages(await download(site(), step, node, node, packages))
    }),
    stage('Install', async (step) => {
      const failure = await install(site(), step, node, { run, packages }, async () => {
        await awaitNode(site(), step, BOOT_MS, () => whyBusy(site(), node))
        requireApproval(step)
      })
      if (!failure) return countPackages(packages)
      throw new AppError('failed', `On ${node}, ${failure.text}.`, {
        next: failure.isUnchanged
          ? 'Nothing was changed. Start a new update.'
          : 'Do not reboot it. On the node, run: dpkg --configure -a && apt-get -f install',
      })
    }),
    stage('Verify', verify),
  ]
  const moving = stage('Migrate its guests', async (step) => {
    silence(step, moves)
    for (const { to, ...ref } of moves) await migrate(site(), step, ref, to)
    return count(moves.length, 'guest')
  })
  const rebooting = [stage('Reboot', reboot), stage('Bring its guests back', bringBack)]
  return [...updating, ...(moves.length > 0 ? [moving] : []), ...(reboots ? rebooting : [])]
}

export const nodeUpdateJob = (services: JobServices): JobKind<NodesInput> =>
  defineJob<NodesInput>({
    kind: 'node-update',
    target: updatesTarget,
    title: ({ site, label }) => textIn(site, `Update of ${label}`),
    holds({ site, nodes }) {
      const moves = nodes.flatMap((update) => update.moves)
      const onNodes = moves.map(({ to }) => to)
      return holdsIn(site, { nodes: nodes.map(({ node }) => node), guests: moves, onNodes })
    },
    isPatient: true,
    continuesAfterAbsence: true,
    windUp: (context) => windUpNodes(services.siteOf(context.input.site), context),
    whyNotContinued: (job, by) =>
      job.steps.some(({ name, state }) => state === 'failed' && name.startsWith('Reboot '))
        ? 'It would reboot the node again. Look at the node, and start its guests yourself.'
        : whyNotResumed(services)(job, by),
    steps: (input) => input.nodes.flatMap((update) => stepsOf(services, input, update)),
  })
