/** Stops all units and containers of an application, and pauses its checks until it runs again. */

import * as z from 'zod'
import { minutes } from '../../base/clock.ts'
import { someOf } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import { describePlace, guestScript, machineKey } from '../../cluster/machine.ts'
import { STOP_AND_START } from '../../jobs/trials/files/read-back.ts'
import { PRELUDE } from '../../jobs/trials/run.ts'
import { readRuns, toWord } from '../../jobs/trials/services.ts'
import { outcomeOf } from '../containers/engine.ts'
import { defineActionTool, type PreparedAction } from '../define-tool.ts'
import { keyOfArgs, machineInput } from '../inside/machine-input.ts'
import { reachMachine, requireApplication } from '../inside/reach.ts'
import { OPERATOR_CHANGE } from '../presets.ts'
import { clusterJobsOf } from '../start-job.ts'
import { readUntilExpected } from '../verify.ts'
import { describeEffect, findApplication } from './find.ts'
import { whyNotStopped } from './interruption.ts'

/** Takes `KIND:NAME`. Many programs exit with an error when they are stopped, which must not look like a crash. */
const STOP = guestScript(
  'application-stop',
  `${PRELUDE}
${STOP_AND_START}
services=$*
switch stop
for service; do [ "$service" = "\${service#unit:}" ] || systemctl reset-failed -- "\${service#unit:}"; done
echo end`,
)

export const applicationStop = defineActionTool({
  name: 'application_stop',
  title: 'Stop an application',
  description: 'Stops an app; application_restart starts it.',
  topic: 'guests',
  proof: 'none of its units and containers runs',
  idempotent: true,
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'a stopped application can be started again',
    },
    taint: 'if suspicious',
    ...OPERATOR_CHANGE,
  },
  words: {
    action: 'Stop the application[ {application}] in {label}',
    button: 'Stop',
    event: 'stop of an application in',
    tag: 'stopping an application',
    noun: 'Stop of an application',
    doing: 'stopping an application',
  },
  tasks: [],
  input: () => machineInput({ application: z.string().trim().min(1).max(140) }),
  key: (args) => keyOfArgs(args),
  async prepare(context, { vmid, node, application }): Promise<PreparedAction> {
    const machine = await reachMachine(context, { vmid, node })
    const { label, ref, targets, holds } = machine
    const all = context.applications?.listOn(context.site, machineKey(ref)) ?? []
    const found = findApplication(all, application, machine)
    const { services } = found
    for (const { kind, name } of services) if (kind === 'unit') requireApplication(ref, name)
    const name = harmless(found.name)
    const place = { site: clusterJobsOf(context).site, guest: { label, ref } }
    const isRunning = async (): Promise<boolean> =>
      (await readRuns(place, services)).some(({ is }) => is !== 'off' && is !== 'failed')
    const describe = (runs: boolean): string =>
      `${name} ${describePlace(machine)} is ${runs ? 'running' : 'stopped'}.`
    // A repair would follow a failure that an older look has seen, and the first call may only join such a look.
    const pauseChecks = async (): Promise<void> => {
      await place.site.lookAgain(machineKey(ref))
      await place.site.lookAgain(machineKey(ref))
      context.applications?.pauseChecks(found, context.clock.now())
    }
    const runs = await isRunning()
    const users = all
      .filter(({ needs }) => needs.includes(found.id))
      .map((one) => harmless(one.name))
    const whyNot = await whyNotStopped(place.site, machine, name, services)
    return {
      label,
      targets,
      holds,
      effect: describeEffect('stop', found, machine),
      fingerprint: `${machine.fingerprint}|${services.map(toWord)}`,
      plan: {
        title: `Stop ${name} ${describePlace(machine)}`,
        before: describe(runs),
        calls: services.map((one) => `${machine.via} stop ${one.name}`),
        expected: describe(false),
        undo: 'application_restart',
        goes: `${name} is down until you start it, or until a boot starts it`,
        keepsData: true,
        stays: 'Its data and its settings',
        warnings: users.length > 0 ? [`${name} is also used by ${someOf(users, 6)}.`] : [],
      },
      whyNot: runs ? whyNot : `${name} is not running.`,
      run: async ({ stopped: signal }) => ({
        outcome: machine
          .run({ script: STOP, args: services.map(toWord), timeoutMs: minutes(10), signal })
          .then(outcomeOf),
      }),
      resume: async () => ({ result: 'ok' }),
      readBack: (_since, retry) =>
        readUntilExpected({ clock: context.clock, label, retry, everyMs: 1000 }, async () => {
          const stillRuns = await isRunning()
          if (!stillRuns) await pauseChecks()
          return {
            asExpected: !stillRuns,
            text: describe(stillRuns),
            data: { vmid, node, application: found.id },
          }
        }),
    }
  },
})
