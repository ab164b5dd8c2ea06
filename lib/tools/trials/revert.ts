/** Reverts a change inside a guest. The kinds of change are in lib/jobs/trials/. */

import * as z from 'zod'
import { isPlainPath } from '../../base/sanitize.ts'
import type { TierRule } from '../../safety/tiers.ts'
import { defineActionTool, type PreparedAction } from '../define-tool.ts'
import { keyOfArgs, machineInput } from '../inside/machine-input.ts'
import { unitInput } from '../inside/unit-restart.ts'
import { ADMIN_CHANGE } from '../presets.ts'
import { pathInput } from './file-read.ts'
import { type PreparedChange, prepareChange } from './prepare.ts'
import { prepareSettings } from './prepare-settings.ts'

const UNDOES_WORK: TierRule = { tier: 'RED', reason: 'it undoes a change that somebody has made' }

const INSTALLS: TierRule = { tier: 'RED', reason: 'an installation cannot be undone' }

export const changeRevert = defineActionTool({
  name: 'change_revert',
  title: 'Revert a change',
  description:
    'Reverts changes of files, versions or settings, or sets a lock file aside. Undoes that if still broken. Needs approval.',
  topic: 'guests',
  proof: 'the job runs; it starts and checks the services afterwards',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'RED',
      when: 'unless it only creates a lost folder in /tmp or /run, or sets aside a lock file from before the boot, for a service that has crashed',
      reason: 'neither step undoes what somebody has done',
    },
    taint: 'always',
    ...ADMIN_CHANGE,
    exemptions: ['asking at level 3'],
  },
  joinsRepair: true,
  words: {
    action: 'Revert a change in {label}',
    variant: { argument: 'reinstall', is: true, action: 'Install packages again in {label}' },
    button: 'Revert',
    event: 'revert of a change in',
    tag: 'reverting',
    noun: 'Revert',
    doing: 'having a change reverted',
    afterFailure: 'The page of its job says which state it has left.',
  },
  tasks: [],
  input: () =>
    machineInput({
      changes: z
        .array(z.int().min(1))
        .max(50)
        .optional()
        .meta({ description: 'Ids from change_list.' }),
      packages: z
        .array(z.string().regex(/^\w[\w+.:-]{0,99}$/))
        .max(200)
        .optional()
        .meta({ description: 'Only these packages.' }),
      path: pathInput.optional().meta({ description: 'Only this file.' }),
      lines: z
        .array(z.int().min(1))
        .min(1)
        .max(1000)
        .optional()
        .meta({ description: 'Only these lines of it.' }),
      differences: z
        .array(pathInput)
        .max(50)
        .optional()
        .meta({ description: 'Paths to put back.' }),
      rules: z
        .array(z.string().max(220))
        .max(10)
        .optional()
        .meta({ description: 'Rules to remove.' }),
      lock: z
        .string()
        .refine(
          (name) => isPlainPath(name.replace(/^(?:\.?\/)?/, '/')),
          'expected the path of a file',
        )
        .optional()
        .meta({ description: 'A lock file, as the log names it.' }),
      backup: z
        .string()
        .regex(/^\w[\w./:-]{0,249}$/, 'expected the volid of a backup')
        .optional()
        .meta({ description: 'A tested backup, if there is no copy.' }),
      undo: z.int().min(1).optional().meta({ description: 'A job to undo.' }),
      recreate: z.boolean().optional().meta({ description: 'If service was deleted.' }),
      reinstall: z
        .boolean()
        .optional()
        .meta({ description: 'Reinstall packages, or finish dpkg.' }),
      service: unitInput.optional().meta({ description: 'The failing unit or container.' }),
    })
      .refine(
        ({ changes, differences, rules, lock, undo, recreate, reinstall }) =>
          changes?.length ||
          differences?.length ||
          rules?.length ||
          lock ||
          undo ||
          recreate ||
          reinstall,
        'expected changes or lock',
      )
      .refine(
        ({ differences, rules, changes, lock, undo, recreate, reinstall }) =>
          !(differences || rules) ||
          !((rules && (differences || changes)) || lock || undo || recreate || reinstall),
        'expected rules with only service, and differences with only changes and service',
      )
      .refine(
        ({ changes, lock, undo }) => !undo || !(changes || lock),
        'expected undo without changes or lock',
      )
      .refine(
        ({ recreate, service, changes, lock, undo }) =>
          !recreate || (service && !(changes || lock || undo)),
        'expected recreate with only service',
      )
      .refine(
        ({ reinstall, changes, lock, undo, recreate }) =>
          !reinstall || !(changes || lock || undo || recreate),
        'expected reinstall with only packages',
      )
      .refine(({ path, lines }) => path || !lines, 'expected path with lines'),
  key: (args) => keyOfArgs(args),
  async prepare(context, args, onBehalfOf): Promise<PreparedAction> {
    const { vmid, changes: [change, ...more] = [], lock, differences } = args
    const isAlone = more.length === 0 && !lock && !differences
    const prepared: PreparedChange =
      vmid && change && isAlone && context.changes?.revertOf(vmid, change)
        ? await prepareSettings(context, { vmid, change }, onBehalfOf)
        : await prepareChange(context, args, onBehalfOf)
    if (args.reinstall) return { ...prepared, minimum: INSTALLS }
    return prepared.onlyRemakes ? prepared : { ...prepared, minimum: UNDOES_WORK }
  },
})
