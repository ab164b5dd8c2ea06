import * as z from 'zod'
import { days } from '../../base/clock.ts'
import { resolveFile } from '../../jobs/trials/edits/read.ts'
import type { EditedFile } from '../../jobs/trials/types.ts'
import { defineActionTool, type PreparedAction, refusal, type ToolContext } from '../define-tool.ts'
import { keyOfArgs, machineInput } from '../inside/machine-input.ts'
import { reachMachine } from '../inside/reach.ts'
import { unitInput } from '../inside/unit-restart.ts'
import { ADMIN_CHANGE } from '../presets.ts'
import { clusterJobsOf } from '../start-job.ts'
import { guestFileRead, keptInput, locateKept, pathInput, whyNotUnasked } from './file-read.ts'
import { prepareChange } from './prepare.ts'

export const LONGEST_PASSAGE = 16_000
/** The approval of the edit can wait for a day. */
const READING_COUNTS_MS = days(2)

/** Whether a passage is found tells what a file contains, so a machine edits only what it may read. */
const requireApprovedReading = (
  { actions, clock }: ToolContext,
  key: string,
  path: string,
): void => {
  const wasRead = actions
    .startedSince(clock.now() - READING_COUNTS_MS)
    .some(
      ({ tool, args, state }) =>
        tool === guestFileRead.name &&
        state === 'done' &&
        keyOfArgs(args) === key &&
        args.path === path,
    )
  if (!wasRead)
    throw refusal(
      'unread',
      'conflict',
      `Reading ${path} needs an approval.`,
      'Request guest_file_read first.',
    )
}

const editInput = () =>
  z.strictObject({
    path: pathInput,
    passage: z.string().max(LONGEST_PASSAGE),
    replacement: z.string().max(LONGEST_PASSAGE),
  })

export const guestFileEdit = defineActionTool({
  name: 'guest_file_edit',
  title: 'Edit a file of a guest or node',
  description:
    'Replaces a passage that occurs once in a file, as guest_file_read shows it; an empty passage creates a file. Restarts and checks the service, and undoes the edit if it still fails: see job_status. Needs approval.',
  topic: 'guests',
  scope: 'admin',
  proof: 'the job runs; it starts and checks the services afterwards',
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'it changes a file that a service reads' },
    taint: 'always',
    ...ADMIN_CHANGE,
    hiddenFromViewers: 'contents',
    proposable: true,
  },
  joinsRepair: true,
  words: {
    action: 'Edit a file in {label}',
    button: 'Save and restart',
    event: 'edit of a file in',
    tag: 'editing',
    noun: 'Editing a file',
    doing: 'having a file edited',
    afterFailure: 'The page of its job says which state it has left.',
  },
  tasks: [],
  input: () =>
    machineInput({
      ...editInput().shape,
      more: z
        .array(editInput())
        .max(5)
        .optional()
        .meta({ description: 'Edits that belong with it.' }),
      kept: keptInput,
      service: unitInput.optional().meta({ description: 'The failing unit or container.' }),
    }),
  key: (args) => keyOfArgs(args),
  async prepare(
    context,
    { vmid, node, service, kept, more = [], ...first },
    onBehalfOf,
  ): Promise<PreparedAction> {
    const at = {
      site: clusterJobsOf(context).site,
      guest: await reachMachine(context, { vmid, node }),
    }
    const files = new Map<string, EditedFile>()
    for (const edit of [first, ...more]) {
      const { path, exists } = await resolveFile(at, edit.path)
      const source = kept ? locateKept(context, at, kept, path) : undefined
      if (
        (exists || source) &&
        onBehalfOf.by.kind === 'machine' &&
        whyNotUnasked(context, onBehalfOf, at, path)
      )
        requireApprovedReading(context, keyOfArgs({ vmid, node }), edit.path)
      files.set(path, { path, exists, source, edits: [...(files.get(path)?.edits ?? []), edit] })
    }
    return prepareChange(context, { vmid, node, service, files: [...files.values()] }, onBehalfOf)
  },
})
