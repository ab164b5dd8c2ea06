/** Restarts a service of systemd or OpenRC inside a guest. */

import * as z from 'zod'
import { seconds } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { isEnabled, propertiesOf } from '../../cluster/inside/unit-properties.ts'
import { describePlace, guestScript, machineKey } from '../../cluster/machine.ts'
import { CONTROL_SERVICE, SHOW_UNIT } from '../../cluster/service-control.ts'
import type { TierRule } from '../../safety/tiers.ts'
import { outcomeOf } from '../containers/engine.ts'
import { defineActionTool, type PreparedAction } from '../define-tool.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { readUntilExpected } from '../verify.ts'
import { isProvedToHang, ranBeforeBoot } from './hanging.ts'
import { keyOfArgs, machineInput } from './machine-input.ts'
import { type ReachedMachine, reachMachine, requireApplication } from './reach.ts'

export const unitInput = z
  .string()
  .regex(/^[a-zA-Z0-9](?:[\w@.:-]|\\x[0-9a-f]{2}){0,127}$/, 'expected the name of a service')
  .meta({ description: 'Name of the service, such as nginx.' })

const UNIT_STATE = guestScript('unit-state', `${SHOW_UNIT}\nshow_unit "$1"`)

/** The pause at the end exposes a service that counts as started at once and then crashes. */
const UNIT_RESTART = guestScript(
  'unit-restart',
  `${CONTROL_SERVICE}\ncontrol restart "unit:$1" && sleep 1`,
)

/** By default systemd kills a service that has not stopped after 90 s. */
const TIME_LIMIT_MS = seconds(150)

export type ShownUnit = Record<string, string | undefined>

const STATES = /^(?:active|reloading|refreshing|inactive|failed|activating|deactivating)$/

export const readUnit = async (guest: ReachedMachine, name: string): Promise<ShownUnit> => {
  const { stdout } = await guest.run({ script: UNIT_STATE, args: [name], timeoutMs: seconds(15) })
  const unit = propertiesOf(stdout)
  if (STATES.test(unit.ActiveState ?? '')) return unit
  throw new AppError('failed', `Neither systemd nor OpenRC answers ${describePlace(guest)}.`)
}

const whyNot = (
  { LoadState }: ShownUnit,
  name: string,
  guest: ReachedMachine,
): string | undefined => {
  if (LoadState === 'loaded') return undefined
  if (LoadState === 'masked')
    return `${name} ${describePlace(guest)} is masked, so that it stays off.`
  return LoadState === 'not-found'
    ? `${guest.label} has no service ${name}.`
    : `The unit file of ${name} ${describePlace(guest)} is not valid.`
}

/** Such units include systemd-poweroff, debug-shell, and the jobs of timers. */
const minimumFor = (
  { Type, ActiveState, UnitFileState }: ShownUnit,
  hasRun: boolean,
): TierRule | undefined => {
  if (Type === 'oneshot')
    return { tier: 'RED', reason: 'this unit is a job, which would run again' }
  return ActiveState === 'inactive' && !isEnabled(UnitFileState) && !hasRun
    ? { tier: 'RED', reason: 'this service is off and not enabled' }
    : undefined
}

/** Between the attempts of a unit that keeps crashing, it is activating with the last result. */
const isDown = ({ ActiveState, Result = 'success' }: ShownUnit): boolean =>
  ActiveState === 'failed' ||
  ActiveState === 'inactive' ||
  (ActiveState === 'activating' && Result !== 'success')

/** A unit that has no id of its run, or has finished, looks as before: only the command tells. */
const hasRestarted = (now: ShownUnit, before: ShownUnit, hasRun: boolean): boolean => {
  if (now.ActiveState === 'active')
    return now.InvocationID ? now.InvocationID !== before.InvocationID : hasRun
  return (
    hasRun && now.Type === 'oneshot' && now.ActiveState === 'inactive' && now.Result === 'success'
  )
}

const commandsFor = ({ Init }: ShownUnit, name: string): string[] =>
  Init === 'openrc'
    ? [`rc-service ${name.replace(/\.service$/, '')} restart`]
    : ['reset-failed', 'kill --signal=CONT', 'restart'].map((verb) => `systemctl ${verb} ${name}`)

export const guestUnitRestart = defineActionTool({
  name: 'guest_unit_restart',
  title: 'Restart the service of an application',
  description:
    'Restarts a service in a guest or node, or starts it if it has failed or is off. Refuses a masked one.',
  topic: 'guests',
  proof: 'systemd or OpenRC reports a new run of the service as active',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'RED',
      when: 'for a one-shot unit, and for one that is off and not enabled, unless it ran until the last boot',
      reason: 'the service starts again by itself',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['asking at level 3'],
  },
  words: {
    action: 'Restart service[ {unit}] in {label}',
    button: 'Restart',
    event: 'restart of a service in',
    tag: 'restarting a service',
    noun: 'Restart of a service',
    doing: 'restarting a service',
    afterFailure: 'Read its log there: journalctl -u NAME',
  },
  tasks: [],
  input: () =>
    machineInput({
      unit: unitInput,
      ifDown: z.boolean().optional().meta({ description: 'Refuse if it runs or is starting.' }),
    }),
  key: (args) => keyOfArgs(args),
  async prepare(context, { vmid, node, unit, ifDown }): Promise<PreparedAction> {
    const guest = await reachMachine(context, { vmid, node })
    const { label } = guest
    const name = unit.endsWith('.service') ? unit : `${unit}.service`
    requireApplication(guest.ref, name)
    const before = await readUnit(guest, name)
    // The name may be an alias.
    requireApplication(guest.ref, before.Id ?? name)
    const isUpAgain = ifDown && !isDown(before)
    const describe = ({ ActiveState }: ShownUnit) =>
      `${name} ${describePlace(guest)} ${ActiveState === 'failed' ? 'has' : 'is'} ${ActiveState}.`
    let hasRun = false
    return {
      label,
      targets: guest.targets,
      holds: guest.holds,
      // A unit that keeps crashing changes between failed and activating.
      fingerprint: `${guest.fingerprint}|${before.ActiveState === 'active'}`,
      plan: {
        before: describe(before),
        calls: commandsFor(before, name).map((command) => `${guest.via} ${command}`),
        expected: `${name} ${describePlace(guest)} is active.`,
        undo: 'none; it runs as before',
        goes: 'Brief downtime; open connections drop',
        keepsData: true,
        stays: node ? 'All guests and other services' : 'The guest and its data',
      },
      whyNot: isUpAgain ? `${describe(before)} It needs no start.` : whyNot(before, name, guest),
      code: isUpAgain ? 'nothing-to-mend' : undefined,
      interruptsNothing:
        isDown(before) || isProvedToHang(context, machineKey(guest.ref), { kind: 'unit', name }),
      minimum:
        before.LoadState === 'loaded'
          ? minimumFor(before, ranBeforeBoot(context, machineKey(guest.ref), name))
          : undefined,
      run: async ({ stopped: signal }) => ({
        outcome: guest
          .run({ script: UNIT_RESTART, args: [name], timeoutMs: TIME_LIMIT_MS, signal })
          .then((done) => {
            hasRun = done.code === 0
            // The error text comes from the guest, and would reach alerts and models.
            return outcomeOf({ ...done, stderr: '' })
          }),
      }),
      resume: async () => ({ result: 'ok' }),
      readBack: (_since, retry) =>
        readUntilExpected({ clock: context.clock, label, retry, everyMs: 1000 }, async () => {
          const now = await readUnit(guest, name)
          const data = { vmid, node, unit: name, state: now.ActiveState }
          return { asExpected: hasRestarted(now, before, hasRun), text: describe(now), data }
        }),
    }
  },
})
