/** Plans the restart of Docker for an application whose own restart has not helped. */

import { someOf } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import type { JudgedApplication } from '../../cluster/applications/types.ts'
import { hasSupervisor } from '../../cluster/inside/home-assistant.ts'
import type { ServiceOwner } from '../../cluster/inside/types.ts'
import { describePlace, machineKey } from '../../cluster/machine.ts'
import { type OnBehalfOf, type PreparedAction, refusal, type ToolContext } from '../define-tool.ts'
import type { MachineArgs } from '../inside/machine-input.ts'
import type { ReachedMachine } from '../inside/reach.ts'
import { clusterJobsOf } from '../start-job.ts'
import { prepareChange } from '../trials/prepare.ts'
import { whyNotStopped } from './interruption.ts'

export const prepareDockerRestart = async (
  context: ToolContext,
  args: MachineArgs,
  machine: ReachedMachine,
  restart: JudgedApplication,
  onBehalfOf: OnBehalfOf,
): Promise<PreparedAction> => {
  const { site } = clusterJobsOf(context)
  const [name, key] = [harmless(restart.name), machineKey(machine.ref)]
  if (!restart.services.some(({ kind }) => kind === 'container'))
    throw refusal('service', 'conflict', `${name} does not run in Docker.`)
  await site.lookAgain(key)
  const { containers } = site.insideOf(key) ?? {}
  if (!containers)
    throw refusal(
      'state',
      'conflict',
      `Docker does not answer ${describePlace(machine)}, so Jarvis cannot tell what its restart would stop.`,
    )
  if (hasSupervisor(containers))
    throw refusal('service', 'conflict', 'Home Assistant OS restarts Docker only with a reboot.')
  const running = containers
    .filter(({ state }) => state === 'running')
    .map((one): ServiceOwner => ({ kind: 'container', name: one.name }))
  const others = (context.applications?.listOn(context.site, key) ?? [])
    .filter(({ id }) => id !== restart.id)
    .filter(({ services }) => services.some((one) => running.some((it) => it.name === one.name)))
    .map((one) => harmless(one.name))
  const prepared = await prepareChange(context, { ...args, restart, viaDocker: true }, onBehalfOf)
  return {
    ...prepared,
    whyNot: prepared.whyNot ?? (await whyNotStopped(site, machine, 'Docker', running)),
    minimum: { tier: 'RED', reason: 'it interrupts all containers of the machine' },
    plan: {
      ...prepared.plan,
      summary: `Jarvis restarts Docker with all its containers, and then checks that ${name} works.`,
      expected: `${name} works.`,
      undo: 'none; it runs as before',
      goes: 'Open connections to all its containers may drop',
      warnings: others.length > 0 ? [`This also interrupts ${someOf(others, 6)}.`] : [],
    },
  }
}
