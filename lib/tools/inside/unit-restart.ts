/** Restarts a service of systemd or OpenRC inside a guest. */

import * as z from 'zod'
import { seconds } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { HAS_OPENRC } from '../../cluster/inside/script.ts'
import { isEnabled, propertiesOf } from '../../cluster/inside/unit-properties.ts'
import { describePlace, guestScript, machineKey } from '../../cluster/machine.ts'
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

/**
 * Tells the state in the words of systemd. What sets up or shuts down the system counts as a one-shot.
 * The exit codes of `status` are those of sh/supervise-daemon.sh in OpenRC; 64 is unsupervised.
 */
const OPENRC_STATE = `name=\${1%.service}
echo Init=openrc
rc-service --exists "$name" || { echo LoadState=not-found; echo ActiveState=inactive; exit; }
rc-service "$name" status >/dev/null 2>&1
case $? in 0|64) state=active ;; 3) state=inactive ;; 4) state=deactivating ;; 8|16) state=activating ;; *) state=failed ;; esac
echo LoadState=loaded; echo "ActiveState=$state"
[ -e "/etc/runlevels/default/$name" ] && echo UnitFileState=enabled
for level in sysinit boot shutdown; do [ -e "/etc/runlevels/$level/$name" ] && echo Type=oneshot; done
case $name in local|netmount|networking) echo Type=oneshot ;; esac
stat -c InvocationID=%Y.%i "/run/openrc/started/$name" 2>/dev/null`

export const UNIT_STATE = guestScript(
  'unit-state',
  `if ${HAS_OPENRC}; then\n${OPENRC_STATE}\nexit 0; fi
systemctl show --property=Id,LoadState,ActiveState,UnitFileState,Type,Result,InvocationID -- "$1"`,
)

/**
 * A daemon would inherit the output and keep the command open. A service that has crashed (32) may
 * fail to stop; `zap` then resets its state.
 */
const OPENRC_RESTART = `name=\${1%.service}
exec </dev/null >/dev/null 2>&1
rc-service "$name" restart || {
  rc-service "$name" status
  [ $? = 32 ] && rc-service "$name" zap && rc-service "$name" start
} && sleep 1`

/**
 * A stopped process (SIGSTOP) would let ExecStop= wait for its whole time limit. The pause at the end
 * exposes a service that counts as started at once and then crashes.
 */
export const UNIT_RESTART = guestScript(
  'unit-restart',
  `if ${HAS_OPENRC}; then\n${OPENRC_RESTART}\nexit; fi
systemctl reset-failed -- "$1" 2>/dev/null
systemctl kill --signal=CONT -- "$1" 2>/dev/null
systemctl restart -- "$1" && sleep 1`,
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
