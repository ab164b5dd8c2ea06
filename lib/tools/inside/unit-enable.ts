/** Lets systemd start a service at each boot. */

import { seconds } from '../../base/clock.ts'
import { isEnabled } from '../../cluster/inside/unit-properties.ts'
import { describePlace, guestScript } from '../../cluster/machine.ts'
import { outcomeOf } from '../containers/engine.ts'
import { defineActionTool, type PreparedAction } from '../define-tool.ts'
import { OPERATOR_CHANGE } from '../presets.ts'
import { readUntilExpected } from '../verify.ts'
import { keyOfArgs, machineInput } from './machine-input.ts'
import { reachMachine, requireApplication } from './reach.ts'
import { readUnit, type ShownUnit, unitInput } from './unit-restart.ts'

/** `enable` does nothing for a unit without the section [Install], which systemd calls static. */
export const UNIT_ENABLE = guestScript(
  'unit-enable',
  `if [ "$2" = static ]; then systemctl add-wants -- multi-user.target "$1"; else systemctl enable -- "$1"; fi`,
)

const findObstacle = ({ Init, ActiveState, UnitFileState = '' }: ShownUnit): string | undefined => {
  if (isEnabled(UnitFileState)) return 'starts at boot already'
  if (ActiveState !== 'active') return 'does not run, so start it first'
  return Init === 'openrc' || !['disabled', 'static'].includes(UnitFileState)
    ? 'is not a unit that systemd can enable'
    : undefined
}

export const guestUnitEnable = defineActionTool({
  name: 'guest_unit_enable',
  title: 'Start a service at each boot',
  description: 'Enables a running service of systemd in a guest or node.',
  topic: 'guests',
  hidden: true,
  proof: 'systemd reports the service as enabled',
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'it changes what starts at each boot' },
    taint: 'if suspicious',
    ...OPERATOR_CHANGE,
  },
  words: {
    action: 'Enable service[ {unit}] in {label}',
    button: 'Enable',
    event: 'enabling of a service in',
    tag: 'enabling a service',
    noun: 'Enabling of a service',
    doing: 'enabling a service',
  },
  tasks: [],
  input: () => machineInput({ unit: unitInput }),
  key: (args) => keyOfArgs(args),
  async prepare(context, { vmid, node, unit }): Promise<PreparedAction> {
    const guest = await reachMachine(context, { vmid, node })
    const { label } = guest
    const name = unit.endsWith('.service') ? unit : `${unit}.service`
    requireApplication(guest.ref, name)
    const before = await readUnit(guest, name)
    // The name may be an alias.
    requireApplication(guest.ref, before.Id ?? name)
    const { UnitFileState: state = '' } = before
    const subject = `${name} ${describePlace(guest)}`
    const describe = (isOn: boolean): string =>
      `${subject} ${isOn ? 'starts' : 'does not start'} at boot.`
    const obstacle = findObstacle(before)
    const verb = state === 'static' ? 'add-wants multi-user.target' : 'enable'
    return {
      label,
      targets: guest.targets,
      fingerprint: `${guest.fingerprint}|${state}`,
      plan: {
        before: describe(isEnabled(state)),
        calls: [`${guest.via} systemctl ${verb} ${name}`],
        expected: describe(true),
        undo: `systemctl disable ${name}`,
        keepsData: true,
        stays: 'The service keeps running',
      },
      whyNot: obstacle && `${subject} ${obstacle}.`,
      interruptsNothing: true,
      run: async ({ stopped: signal }) => ({
        outcome: guest
          .run({ script: UNIT_ENABLE, args: [name, state], timeoutMs: seconds(30), signal })
          // The error text comes from the guest, and would reach alerts and models.
          .then((done) => outcomeOf({ ...done, stderr: '' })),
      }),
      resume: async () => ({ result: 'ok' }),
      readBack: (_since, retry) =>
        readUntilExpected({ clock: context.clock, label, retry, everyMs: 1000 }, async () => {
          const isOn = isEnabled((await readUnit(guest, name)).UnitFileState)
          return { asExpected: isOn, text: describe(isOn), data: { vmid, node, unit: name } }
        }),
    }
  },
})
