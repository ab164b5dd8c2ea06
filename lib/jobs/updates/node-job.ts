/** Updates or reboots nodes, one after the other. Nothing can undo it. */

import { minutes } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { count } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import { textIn } from '../../base/sites.ts'
import { nodeMachine } from '../../cluster/machine.ts'
import type { NodeFacts } from '../../cluster/probes/topics.ts'
import type { JobServices } from '../backups/services.ts'
import { requireApproval } from '../steps/guard.ts'
import { holdsIn } from '../steps/holds.ts'
import { repeatable } from '../steps/step.ts'
import type { InSite, Step } from '../steps/types.ts'
import { defineJob, type JobKind, type JobStep } from '../types.ts'
import { describeLeftovers, type KeptPackage } from './leftovers.ts'
import { download, install } from './manager.ts'
import { readBoot } from './node-boot.ts'
import { whyDisarmed } from './node-ha.ts'
import {
  BOOT_MS,
  bringBack,
  leave,
  type NodeReboot,
  reboot,
  type Silence,
  STEPS,
} from './node-reboot.ts'
import { nodeRecord } from './node-record.ts'
import { awaitNode, whyBusy, whyUnwell } from './node-safety.ts'
import { windUpNodes } from './node-wind-up.ts'
import { countPackages, type Package } from './packages.ts'
import { updatesTarget, whyNotResumed } from './results.ts'

/** Without packages, the node is only rebooted. */
export type NodeUpdate = NodeReboot & {
  run: string
  packages: Package[]
  reboots: boolean
  kept?: KeptPackage[]
}
export type NodesInput = InSite & { label: string; nodes: NodeUpdate[] }

const stepsOf = (
  services: JobServices,
  input: NodesInput,
  update: NodeUpdate,
): JobStep<NodesInput>[] => {
  const { node, run, packages, reboots, moves, movedByHa = [] } = update
  const site = () => services.siteOf(input.site)
  const stage = (title: string, work: (step: Step) => Promise<string>): JobStep<NodesInput> =>
    repeatable(`${title} ${node}`, work, { title, phase: node })
  const silence =
    ({ job }: Step): Silence =>
    (guests) => {
      for (const { vmid } of guests) services.work.begin(job, input.site, vmid)
    }

  const withKept = (text: string): string => [text, ...describeLeftovers(update)].join(' ')

  const downloading = stage(STEPS.download, async (step) => {
    await awaitNode(site(), step, minutes(1), () => whyUnwell(site(), node))
    return countPackages(await download(site(), step, nodeMachine(node), node, packages))
  })
  const installing = [
    stage(STEPS.install, async (step) => {
      const failure = await install(
        site(),
        step,
        nodeMachine(node),
        { run, packages },
        async () => {
          if (reboots) await awaitNode(site(), step, BOOT_MS, () => whyDisarmed(site()))
          await awaitNode(site(), step, BOOT_MS, () => whyBusy(site(), node))
          requireApproval(step)
        },
      )
      if (!failure) return countPackages(packages)
      nodeRecord.set(step, 'is unchanged', failure.isUnchanged)
      const boot = await readBoot(site(), node).catch(() => undefined)
      const remedy = boot?.whyNot ?? 'On the node, run: dpkg --configure -a && apt-get -f install'
      throw new AppError('failed', `On ${node}, ${failure.text}.`, {
        next: failure.isUnchanged
          ? 'Nothing was changed. Start a new update.'
          : `Do not reboot it. ${remedy}`,
      })
    }),
    stage(STEPS.verify, async (step) => {
      await awaitNode(site(), step, minutes(3), () => whyUnwell(site(), node))
      site().cluster.probeAgain(node, 'updates', 'kernel', 'securityUpdates' as keyof NodeFacts)
      return withKept(`${node} is updated: ${countPackages(packages)}. Its services run.`)
    }),
  ]
  const leaving = stage(STEPS.leave, (step) => leave(site(), step, update, silence(step)))
  const rebooting = [
    stage(STEPS.reboot, (step) => reboot(site(), step, update, silence(step))),
    stage(STEPS.back, async (step) => {
      const back = await bringBack(site(), step, update, silence(step))
      const { kernel } = await site().proxmox.nodes.status(node)
      services.work.end(step.job)
      const updated = packages.length > 0 ? `updated with ${countPackages(packages)} and ` : ''
      return withKept(
        `${node} is ${updated}rebooted. It runs kernel ${harmless(kernel, 60)}, and ${count(back, 'guest is', 'guests are')} back.`,
      )
    }),
  ]
  // Proxmox migrates reliably only to a node with the same or newer packages, so the guests leave first.
  // A stored job keeps the order in which it was started.
  return [
    ...(packages.length > 0 ? [downloading] : []),
    ...(moves.length + movedByHa.length > 0 ? [leaving] : []),
    ...(packages.length > 0 ? installing : []),
    ...(reboots ? rebooting : []),
  ]
}

export const nodeUpdateJob = (services: JobServices): JobKind<NodesInput> =>
  defineJob<NodesInput>({
    kind: 'node-update',
    target: updatesTarget,
    title: ({ site, label, nodes }) =>
      textIn(
        site,
        `${nodes.some((one) => one.packages.length > 0) ? 'Update' : 'Reboot'} of ${label}`,
      ),
    holds({ site, nodes }) {
      const moves = nodes.flatMap((update) => update.moves)
      const guests = [...moves, ...nodes.flatMap((update) => update.movedByHa ?? [])]
      const onNodes = moves.map(({ to }) => to)
      return holdsIn(site, { nodes: nodes.map(({ node }) => node), guests, onNodes })
    },
    isPatient: true,
    continuesAfterAbsence: true,
    windUp: (context) => windUpNodes(services.siteOf(context.input.site), context),
    onlyResumes: true,
    whyNotContinued: (job, by) =>
      job.steps.some(({ name, state }) => state === 'failed' && name.startsWith('Reboot '))
        ? 'It would reboot the node again. Look at the node, and start its guests yourself.'
        : whyNotResumed(services)(job, by),
    steps: (input) => input.nodes.flatMap((update) => stepsOf(services, input, update)),
  })
