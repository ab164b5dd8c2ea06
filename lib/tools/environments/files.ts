/** Writes, renames and deletes environment files. Their scripts run later, so each is a change. */

import * as z from 'zod'
import { keyOf } from '../../base/keys.ts'
import { limits, limitText } from '../../base/limits.ts'
import type {
  EnvironmentFiles,
  FileEdit,
} from '../../workspaces/environments/files/environment-files.ts'
import {
  defineActionTool,
  type OnBehalfOf,
  type Plan,
  type PreparedAction,
  refusal,
  type ToolContext,
} from '../define-tool.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { changeListing } from './listings.ts'

const common = {
  topic: 'environments' as const,
  // Pages and their routes offer them; models have enough tools.
  hidden: true,
  proof: 'the file is read again',
  tasks: [],
}
export const keyOfFile = (name: string): string => keyOf('environment-file', name)
const afterFailure = 'See /environments.'
/** The files check names, with a better message. */
const name = z.string().max(60)

export const environmentFileWrite = defineActionTool({
  ...common,
  name: 'environment_file_write',
  title: 'Write an environment file',
  description:
    'Creates or changes an environment file. Nothing is built; a person reviews the diff first.',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'the file can be changed back, and nothing is built',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['quorum', 'protection'],
  },
  words: {
    action: 'Save {label}',
    button: 'Save',
    event: 'change of',
    noun: 'Change',
    doing: 'being written',
    afterFailure,
  },
  input: () =>
    z.strictObject({
      name,
      text: z.string().max(limits.file.most, limitText(limits.file)),
      version: z.string().max(40).optional().meta({ description: 'The one that was edited.' }),
      copy: name.optional().meta({ description: 'The file that the text is from.' }),
    }),
  key: ({ name }) => keyOfFile(name),
  prepare: async (context, { name, text, version, copy }, who) => {
    const files = filesOf(context)
    const isUnseen = isFromMachine(who) || (copy !== undefined && files.read(copy).isUnreviewed)
    return fileAction(name, () => files.write(name, text, { version, isUnseen }), {
      calls: [`write ${name}.yaml`],
      expected: `${name}.yaml is saved.`,
      undo: 'change the file again',
    })
  },
})

export const environmentFileRename = defineActionTool({
  ...common,
  name: 'environment_file_rename',
  title: 'Rename an environment file',
  description: 'Renames an environment file that no other one extends.',
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'the file can be renamed back' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['quorum', 'protection'],
  },
  words: {
    action: 'Rename {label}',
    button: 'Rename',
    event: 'renaming of',
    noun: 'Renaming',
    doing: 'being renamed',
    afterFailure,
  },
  input: () => z.strictObject({ name, to: name }),
  key: ({ name }) => keyOfFile(name),
  prepare: async (context, { name, to }, who) =>
    fileAction(name, () => filesOf(context).rename(name, to, { isUnseen: isFromMachine(who) }), {
      calls: [`rename ${name}.yaml to ${to}.yaml`],
      expected: `${name}.yaml is called ${to}.yaml.`,
      undo: 'rename it again',
    }),
})

export const environmentFileDelete = defineActionTool({
  ...common,
  name: 'environment_file_delete',
  title: 'Delete an environment file',
  description: 'Deletes an environment file that no other one extends. Environments stay.',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'environments stay, and the file can be written again',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['quorum', 'protection'],
  },
  words: {
    action: 'Delete {label}',
    button: 'Delete',
    event: 'deletion of',
    noun: 'Deletion',
    doing: 'being deleted',
    afterFailure,
  },
  input: () => z.strictObject({ name }),
  key: ({ name }) => keyOfFile(name),
  prepare: async (context, { name }, who) =>
    fileAction(name, () => filesOf(context).remove(name, { isUnseen: isFromMachine(who) }), {
      calls: [`delete ${name}.yaml`],
      expected: `${name}.yaml is deleted.`,
      undo: 'write the file again',
    }),
})

const filesOf = ({ environmentFiles }: ToolContext): EnvironmentFiles => {
  if (environmentFiles) return environmentFiles
  throw refusal('environments', 'conflict', 'This server has no environment files.')
}

/** An approved change counts too: its card shows one step, not all that a build would then run. */
const isFromMachine = ({ by, askedBy }: OnBehalfOf): boolean =>
  by.kind === 'machine' || askedBy !== undefined

const fileAction = (
  name: string,
  check: () => FileEdit,
  plan: Pick<Plan, 'calls' | 'expected' | 'undo'>,
): PreparedAction => {
  const edit = check()
  return {
    label: `${name}.yaml`,
    targets: [{ kind: 'file', id: `environments/${name}` }],
    fingerprint: JSON.stringify(edit.changes),
    plan: {
      ...plan,
      before: 'The change breaks no other file.',
      stays: 'All existing environments',
      listings: edit.changes.map(changeListing),
    },
    whyNot: undefined,
    async run() {
      // Again, because an editor may have saved the file since.
      check().apply()
      return { outcome: Promise.resolve({ result: 'ok' }) }
    },
    readBack: async () =>
      edit.isApplied()
        ? { asExpected: true, text: plan.expected }
        : { asExpected: false, text: `${name}.yaml is not as expected.` },
  }
}
