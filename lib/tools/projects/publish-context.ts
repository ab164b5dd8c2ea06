/** Writes the configured context files. A caller can choose neither a place nor a word of them. */
import * as z from 'zod'
import { count } from '../../base/format.ts'
import { paths } from '../../base/urls.ts'
import type { WriteOutcome } from '../../cluster/proxmox/types.ts'
import type { CheckedFile } from '../../workspaces/projects/context/context-files.ts'
import { defineActionTool, type Plan, type PreparedAction, refusal } from '../define-tool.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'

export const publishContext = defineActionTool({
  name: 'publish_context',
  title: 'Write the context files',
  description:
    'Writes the files of projects.contextFiles from the project registry. Leaves a file alone that Jarvis did not write or that was edited.',
  topic: 'jarvis',
  proof: 'each file has the expected checksum on its host',
  idempotent: true,
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'writes a file that the next run replaces',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: {
    action: 'Write {label}',
    button: 'Write',
    event: 'update',
    noun: 'Update',
    doing: 'being written',
    afterFailure: `See ${paths.manual('reference-projects', 'context-files')}.`,
  },
  tasks: [],
  input: () => z.strictObject({}),
  key: () => 'context-files',
  prepare: async ({ contextFiles }): Promise<PreparedAction> => {
    if (!contextFiles) throw refusal('ssh', 'conflict', 'No SSH key is configured.')
    let files = await contextFiles.check()
    if (files.length === 0)
      throw refusal(
        'state',
        'conflict',
        'No context files are configured.',
        'Add projects.contextFiles to jarvis.yaml.',
      )
    const due = files.filter(({ isDue }) => isDue)
    const writeAll = async (signal: AbortSignal): Promise<WriteOutcome> => {
      const written = await Promise.all(due.map((file) => contextFiles.write(file, signal)))
      files = [...written, ...files.filter(({ isDue }) => !isDue)]
      return written.every(isCurrent)
        ? { result: 'ok' }
        : { result: 'failed', text: 'Not every file was written' }
    }
    return {
      label: 'the context files',
      targets: [{ kind: 'file', id: 'context' }],
      fingerprint: due.map(({ host, checksum }) => `${host} ${checksum}`).join(),
      plan: planOf(files, due),
      whyNot: due.length === 0 ? `Nothing to write. ${describeFiles(files)}` : undefined,
      run: async ({ stopped }) => ({ outcome: writeAll(stopped) }),
      readBack: async () => ({
        asExpected: files.every(isCurrent),
        text: describeFiles(files),
        data: { files: files.map(({ host, path, state }) => ({ host, path, state })) },
      }),
    }
  },
})

const isCurrent = ({ state }: CheckedFile) => state === 'current'

/** A sentence for each file. */
export const describeFiles = (files: CheckedFile[]): string =>
  files.map(({ sentence }) => sentence).join(' ')

const planOf = (files: CheckedFile[], due: CheckedFile[]): Plan => ({
  before: describeFiles(files),
  calls: due.map(
    ({ host, path, body }) => `write ${count(body.split('\n').length, 'line')} to ${host}:${path}`,
  ),
  expected: 'These files show the current project registry.',
  undo: 'delete the files',
})
