/** Restarts all units and containers of an application, in the job that also judges reverts and edits. */

import * as z from 'zod'
import { someOf } from '../../base/format.ts'
import { harmless, nameOf } from '../../base/sanitize.ts'
import type { JudgedApplication } from '../../cluster/applications/types.ts'
import { describePlace, machineKey } from '../../cluster/machine.ts'
import { readRuns } from '../../jobs/trials/services.ts'
import type { TierRule } from '../../safety/tiers.ts'
import {
  defineActionTool,
  type Plan,
  type PreparedAction,
  refusal,
  type ToolContext,
} from '../define-tool.ts'
import { keyOfArgs, machineInput } from '../inside/machine-input.ts'
import { type ReachedMachine, reachMachine } from '../inside/reach.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { clusterJobsOf } from '../start-job.ts'
import { prepareChange } from '../trials/prepare.ts'
import { prepareDockerRestart } from './docker-restart.ts'
import { describeEffect, findApplication } from './find.ts'

const requireAllParts = ({ name, parts }: JudgedApplication, machine: ReachedMachine): void => {
  const missing = parts.find(({ state }) => state === 'missing')
  if (missing)
    throw refusal(
      'state',
      'conflict',
      `${nameOf(missing.name)} has been removed from ${machine.label}, so ${harmless(name)} cannot be restarted.`,
    )
}

const findMinimum = ({ parts }: JudgedApplication): TierRule | undefined =>
  parts.some(({ kind, state }) => kind !== 'check' && state === 'stopped')
    ? { tier: 'RED', reason: 'it starts a unit or container that somebody has stopped' }
    : undefined

/** The last look may be minutes old, and the plan of a start promises that nothing is interrupted. */
const isStopped = async (
  context: ToolContext,
  { state, services }: JudgedApplication,
  guest: ReachedMachine,
): Promise<boolean> => {
  if (state !== 'stopped') return false
  const runs = await readRuns({ site: clusterJobsOf(context).site, guest }, services)
  return runs.every(({ is }) => is === 'off')
}

export const applicationRestart = defineActionTool({
  name: 'application_restart',
  title: 'Restart an application',
  description: 'Restarts an app or its Docker, and checks it.',
  topic: 'guests',
  proof: 'the job runs; it judges the application and its neighbours afterwards',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'RED',
      when: 'if one of its units or containers has been stopped, and with docker',
      reason: 'the application starts again by itself',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  joinsRepair: true,
  words: {
    action: 'Restart the application[ {application}] in {label}',
    button: 'Restart',
    event: 'restart of an application in',
    tag: 'restarting an application',
    noun: 'Restart of an application',
    doing: 'restarting an application',
  },
  tasks: [],
  input: () =>
    machineInput({
      application: z.string().trim().min(1).max(140),
      docker: z.boolean().optional(),
    }),
  key: (args) => keyOfArgs(args),
  async prepare(context, { vmid, node, application, docker }, onBehalfOf): Promise<PreparedAction> {
    const machine = await reachMachine(context, { vmid, node })
    const all = context.applications?.listOn(context.site, machineKey(machine.ref)) ?? []
    const restart = findApplication(all, application, machine)
    requireAllParts(restart, machine)
    if (docker) return prepareDockerRestart(context, { vmid, node }, machine, restart, onBehalfOf)
    const resumed = context.applications?.listPausedChecks(restart)
    const verb = (await isStopped(context, restart, machine)) ? 'start' : 'restart'
    const change = { vmid, node, restart, resumed, isStart: verb === 'start' }
    const prepared = await prepareChange(context, change, onBehalfOf)
    const name = harmless(restart.name)
    const services = someOf(
      restart.services.map((one) => nameOf(one.name)),
      6,
    )
    const users = all
      .filter(({ needs }) => needs.includes(restart.id))
      .map((one) => harmless(one.name))
    const ofRestart: Plan = {
      ...prepared.plan,
      summary: `Jarvis ${verb}s ${services}, and then checks that ${name} works.`,
      expected: `${name} works.`,
      undo: 'none; it runs as before',
      warnings: users.length > 0 ? [`${name} is also used by ${someOf(users, 6)}.`] : [],
    }
    const ofStart: Plan = {
      ...ofRestart,
      title: `Start ${name} ${describePlace(machine)}`,
      button: 'Start',
      before: `${name} is stopped.`,
      undo: 'application_stop',
      goes: 'Nothing',
      isHarmless: true,
      warnings: [],
    }
    const run: PreparedAction['run'] = (...given) => {
      context.applications?.resumeChecks(restart)
      return prepared.run(...given)
    }
    return {
      ...prepared,
      plan: verb === 'start' ? ofStart : ofRestart,
      run,
      effect: describeEffect(verb, restart, machine),
      minimum: findMinimum(restart),
    }
  },
})
