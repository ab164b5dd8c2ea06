/**
 * The kinds of action tool, each with the rules that its tools share. `lib/base/tools/types.ts`
 * explains the fields.
 *
 * There is no default kind, so a tool that names none does not compile. No kind has a tier, a taint
 * or an exemption, because a tool must not get those without saying so.
 */
import type { ActionRules } from '../base/tools/types.ts'

type Preset = Readonly<
  Omit<ActionRules, 'tier' | 'taint' | 'exemptions'> & { exemptions: readonly [] }
>

/**
 * Only an admin approves it. The guest and the node remain, and the arguments hold no text that
 * could be a password. Otherwise it is one of the last three kinds.
 */
export const ADMIN_CHANGE: Preset = {
  approver: 'admin',
  destroysGuest: false,
  takesNodeDown: false,
  hiddenFromViewers: 'nothing',
  proposable: false,
  exemptions: [],
}

/** Like `ADMIN_CHANGE`, but an operator may approve it too. */
export const OPERATOR_CHANGE: Preset = { ...ADMIN_CHANGE, approver: 'operate' }

/** Like `OPERATOR_CHANGE`, but a model that has read logs may also propose it as a repair. */
export const PROPOSABLE_CHANGE: Preset = { ...OPERATOR_CHANGE, proposable: true }

/** It deletes a guest or its data for good. Only an admin approves it. */
export const DESTROYS_GUEST: Preset = { ...ADMIN_CHANGE, destroysGuest: true }

/** Its node goes offline. Only an admin approves it. */
export const TAKES_NODE_DOWN: Preset = { ...ADMIN_CHANGE, takesNodeDown: true }

/** It runs what its caller has typed, which viewers must not see. Only an admin approves it. */
export const RUNS_COMMAND: Preset = { ...ADMIN_CHANGE, hiddenFromViewers: 'command' }
