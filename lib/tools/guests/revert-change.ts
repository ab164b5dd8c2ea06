/** Sets back a recorded change of a guest's configuration, and restarts the guest if that needs it. */

import * as z from 'zod'
import { keyOf } from '../../base/keys.ts'
import { prepareSettings } from '../changes/prepare-settings.ts'
import { defineActionTool } from '../define-tool.ts'
import { vmidInput } from './target.ts'

export const guestRevertChange = defineActionTool({
  name: 'guest_revert_change',
  title: 'Revert a configuration change',
  description:
    'Sets back a recorded change of the network, memory, CPU or boot settings of a guest, and restarts it if the change needs that. Needs approval.',
  topic: 'guests',
  hidden: true,
  proof: 'its job has set the former values, and has checked the services',
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'it undoes a change that somebody has made' },
    taint: 'if suspicious',
    approver: 'operate',
    destroysGuest: false,
    takesNodeDown: false,
    hiddenFromViewers: 'nothing',
    proposable: false,
    exemptions: [],
  },
  words: {
    action: 'Revert a change of {label}',
    button: 'Revert',
    event: 'revert of a change of',
    tag: 'reverting',
    noun: 'Revert',
    doing: 'being reconfigured',
    afterFailure: 'Check its settings, and whether it runs.',
  },
  tasks: ['vzstart', 'qmstart', 'hastart', 'vzreboot', 'qmreboot'],
  input: () =>
    z.strictObject({
      vmid: vmidInput,
      change: z.int().min(1).meta({ description: 'The id of the change.' }),
    }),
  key: ({ vmid }) => keyOf('guest', vmid),
  prepare: prepareSettings,
})
