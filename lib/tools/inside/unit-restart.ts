/** Restarts a systemd service inside a guest. */
import * as z from 'zod'
import { seconds } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { keyOf } from '../../base/keys.ts'
import { isEnabled, propertiesOf } from '../../cluster/inside/parse.ts'
import { guestScript } from '../../cluster/inside/run.ts'
import type { TierRule } from '../../safety/tiers.ts'
import { outcomeAfterRestart, outcomeOf } from '../containers/engine.ts'
import { defineActionTool, type PreparedAction } from '../define-tool.ts'
import { vmidInput } from '../guests/target.ts'
import { readUntilExpected } from '../verify.ts'
import { failsAllChecks } from './failing-checks.ts'
import { type ReachedGuest, reachGuest } from './reach.ts'

const unitInput = z
  .string()
  .regex(/^[a-zA-Z0-9][\w@.:-]{0,127}$/, 'expected the name of a service')
  .meta({ description: 'Name of the systemd service, such as nginx.' })

export const UNIT_STATE = guestScript(
  'unit-state',
  'systemctl show --property=LoadState,ActiveState,UnitFileState,Type,Result,InvocationID -- "$1"',
)

/**
 * A stopped process (SIGSTOP) would let ExecStop= wait for its whole time limit. The pause at the end
 * exposes a service that counts as started at once and then crashes.
 */
export const UNIT_RESTART = guestScript(
  'unit-restart',
  `systemctl reset-failed -- "$1" 2>/dev/null
systemctl kill --signal=CONT -- "$1" 2>/dev/null
systemctl restart -- "$1" && sleep 1`,
)

/** By default systemd kills a service that has not stopped after 90 s. */
const TIME_LIMIT_MS = seconds(150)

type Unit = Record<string, string | undefined>

const STATES = /^(?:active|reloading|refreshing|inactive|failed|activating|deactivating)$/

const readUnit = async ({ run, label }: ReachedGuest, name: string): Promise<Unit> => {
  const { stdout } = await run({ script: UNIT_STATE, args: [name], timeoutMs: seconds(15) })
  const unit = propertiesOf(stdout)
  if (STATES.test(unit.ActiveState ?? '')) return unit
  throw new AppError('failed', `systemd in ${label} does not answer, or the guest has none.`)
}

const whyNot = ({ LoadState }: Unit, name: string, label: string): string | undefined => {
  if (LoadState === 'loaded') return undefined
  if (LoadState === 'masked') return `${name} in ${label} is masked, so that it stays off.`
  return LoadState === 'not-found'
    ? `${label} has no service ${name}.`
    : `The unit file of ${name} in ${label} is not valid.`
}

/** Such units include systemd-poweroff, debug-shell, and the jobs of timers. */
const minimumFor = ({ Type, ActiveState, UnitFileState }: Unit): TierRule | undefined => {
  if (Type === 'oneshot')
    return { tier: 'RED', reason: 'this unit is a job, which would run again' }
  return ActiveState === 'inactive' && !isEnabled(UnitFileState)
    ? { tier: 'RED', reason: 'this service is off and not enabled' }
    : undefined
}

/** Between the attempts of a unit that keeps crashing, it is activating with the last result. */
const isDown = ({ ActiveState, Result = 'success' }: Unit): boolean =>
  ActiveState === 'failed' ||
  ActiveState === 'inactive' ||
  (ActiveState === 'activating' && Result !== 'success')

const hasRestarted = (now: Unit, before: Unit): boolean =>
  now.ActiveState === 'active'
    ? !now.InvocationID || now.InvocationID !== before.InvocationID
    : now.Type === 'oneshot' && now.ActiveState === 'inactive' && now.Result === 'success'

export const guestUnitRestart = defineActionTool({
  name: 'guest_unit_restart',
  title: 'Restart a service in a guest',
  description:
    'Restarts a systemd service inside a running guest, or starts it if it has failed or is off. Refuses a masked one.',
  topic: 'guests',
  hidden: true,
  proof: 'systemd reports a new run of the service as active',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'RED',
      when: 'for a one-shot unit, and for one that is off and not enabled',
      reason: 'the service starts again by itself',
    },
    taint: 'if suspicious',
    approver: 'operate',
    destroysGuest: false,
    takesNodeDown: false,
    hiddenFromViewers: 'nothing',
    proposable: true,
    exemptions: ['asking at level 3'],
  },
  words: {
    action: 'Restart service[ {unit}] in {label}',
    button: 'Restart',
    event: 'restart of a service in',
    tag: 'restarting a service',
    noun: 'Restart of a service',
    doing: 'restarting a service',
    afterFailure: 'Read its log in the guest: journalctl -u NAME',
  },
  tasks: [],
  input: () => z.strictObject({ vmid: vmidInput, unit: unitInput }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid, unit }): Promise<PreparedAction> {
    const guest = await reachGuest(context, vmid)
    const { label } = guest
    const name = unit.endsWith('.service') ? unit : `${unit}.service`
    const before = await readUnit(guest, name)
    const describe = ({ ActiveState }: Unit) => `${name} in ${label} is ${ActiveState}.`
    const readBack = (retry: boolean) =>
      readUntilExpected({ clock: context.clock, label, retry, everyMs: 1000 }, async () => {
        const now = await readUnit(guest, name)
        const data = { vmid, unit: name, state: now.ActiveState }
        return { asExpected: hasRestarted(now, before), text: describe(now), data }
      })
    return {
      label,
      targets: guest.targets,
      // A unit that keeps crashing changes between failed and activating.
      fingerprint: `${guest.fingerprint}|${before.ActiveState === 'active'}`,
      plan: {
        before: describe(before),
        calls: ['reset-failed', 'kill --signal=CONT', 'restart'].map(
          (verb) => `${guest.via} systemctl ${verb} ${name}`,
        ),
        expected: `${name} in ${label} is active.`,
        undo: 'none; it runs as before',
        goes: 'Brief downtime; open connections drop',
        stays: 'The guest and its data',
      },
      whyNot: whyNot(before, name, label),
      interruptsNothing: isDown(before) || failsAllChecks(context, vmid, { kind: 'unit', name }),
      minimum: before.LoadState === 'loaded' ? minimumFor(before) : undefined,
      run: async ({ stopped: signal }) => ({
        outcome: guest
          .run({ script: UNIT_RESTART, args: [name], timeoutMs: TIME_LIMIT_MS, signal })
          // The error text comes from the guest, and would reach alerts and models.
          .then((done) => outcomeOf({ ...done, stderr: '' })),
      }),
      resume: async () => outcomeAfterRestart(await readBack(true)),
      readBack: (_since, retry) => readBack(retry),
    }
  },
})
