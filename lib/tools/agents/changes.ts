/** Keeps or discards what a run of Claude Code has changed. */
import { createHash } from 'node:crypto'
import * as z from 'zod'
import { count } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import { discardRefOf, isBranch } from '../../workspaces/agents/changes.ts'
import type { RepositoryChanges } from '../../workspaces/agents/review.ts'
import type { ClaudeRun } from '../../workspaces/agents/types.ts'
import { defineActionTool } from '../define-tool.ts'
import { OPERATOR_CHANGE, PROPOSABLE_CHANGE } from '../presets.ts'
import { claudeAction, requireClaude, runLabel, runNumber } from './action.ts'

const common = { topic: 'jarvis' as const, tasks: [] }

export const claudeCommit = defineActionTool({
  ...common,
  name: 'claude_commit',
  title: 'Commit the changes of Claude Code',
  description:
    'Commits the files that a run has changed on a branch in its environment. Pushes nothing.',
  proof: 'git has committed it',
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'a commit can be reverted' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['quorum', 'protection'],
  },
  words: {
    action: 'Commit the changes of {label}',
    button: 'Commit',
    event: 'commit of',
    noun: 'Commit',
    doing: 'being committed',
    afterFailure: 'See /claude.',
  },
  input: () =>
    z.strictObject({
      run: runNumber,
      branch: z.string().refine(isBranch, 'not a name of a branch'),
      message: z.string().trim().min(1).max(5000),
    }),
  key: ({ run }) => keyOf('claude', run),
  prepare: async (context, { run: id, branch, message }, { by }) => {
    const claude = requireClaude(context)
    const run = claude.run(id)
    const changes = await claude.review.read(id)
    const { files } = changes
    return claudeAction({
      about: String(id),
      label: runLabel(run),
      fingerprint: hashOf(files),
      whyNot: whyNotNow(claude.writerOf(run), changes),
      plan: {
        before: `${count(files.length, 'file')} changed.`,
        calls: [`git commit on ${branch}: ${harmless(message)}`],
        expected: `The branch ${branch} has the changes.`,
        showsCalls: true,
        undo: 'git reset HEAD~1 in the environment',
      },
      async run() {
        await claude.review.commit(id, { branch, message, author: by.name })
        return { text: `${count(files.length, 'file')} committed on ${branch}.` }
      },
    })
  },
})

export const claudeDiscard = defineActionTool({
  ...common,
  name: 'claude_discard',
  title: 'Discard the changes of Claude Code',
  description:
    'Takes back what has changed during a run, with its unpushed commits. Deletes no file that is older than the run, and can be undone.',
  proof: 'git has taken back the changes',
  rules: {
    tier: {
      lowest: 'RED',
      highest: 'RED',
      reason: 'it takes back all that has changed during the run',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['quorum', 'protection'],
  },
  words: {
    action: 'Discard the changes of {label}',
    button: 'Discard',
    event: 'discard of the changes of',
    noun: 'Discard',
    doing: 'being discarded',
    afterFailure: 'See /claude.',
  },
  input: () => z.strictObject({ run: runNumber }),
  key: ({ run }) => keyOf('claude', run),
  prepare: async (context, { run: id }) => {
    const claude = requireClaude(context)
    const run = claude.run(id)
    const changes = await claude.review.read(id)
    const { files, isOfRun, commit } = changes
    const dropped = await claude.review.listDropped(id)
    const older = await claude.review.listOlder(id)
    const paths = files.map(({ path }) => path).filter((path) => !older.includes(path))
    const listings = [
      { title: 'Files', lines: paths },
      { title: 'Unpushed commits', lines: dropped },
      {
        title: 'Files that stay where they are, because they may be older than the run',
        lines: older,
      },
    ]
    const warnings = [
      isOfRun
        ? 'If you edited or committed something here during the run, that is taken back too'
        : 'Jarvis has no record of the start of this run, so the list may include changes of others',
      commit &&
        dropped.length === 0 &&
        'Its commits stay, because they are pushed or others follow them',
    ]
    return claudeAction({
      about: String(id),
      label: runLabel(run),
      fingerprint: hashOf([files, dropped, older]),
      whyNot: whyNotNow(claude.writerOf(run), changes),
      plan: {
        before: `${count(files.length, 'file')} changed.`,
        calls: [
          'git apply, with the reversed changes of the run',
          ...(dropped.length > 0 ? ['git reset'] : []),
        ],
        expected: 'The changes of the run are gone.',
        summary: 'Jarvis keeps a copy in the repository, so you can undo this.',
        keepsData: true,
        undo: `press Undo in the review. The copy is ${discardRefOf(id)}`,
        goes: `The changes in ${count(paths.length, 'file')}${dropped.length > 0 ? ` and ${count(dropped.length, 'unpushed commit')}` : ''} are taken back`,
        warnings: warnings.flatMap((warning) => warning || []),
        listings: listings.filter(({ lines }) => lines.length > 0),
        stays: 'What was changed before or after the run',
      },
      async run() {
        await claude.review.discard(id)
        return { text: 'The changes of the run are discarded. You can undo that in its review.' }
      },
    })
  },
})

export const claudeUndoDiscard = defineActionTool({
  ...common,
  name: 'claude_undo_discard',
  title: 'Bring back discarded changes of Claude Code',
  description:
    'Brings back the discarded changes of a run, and its commits unless the branch has moved.',
  proof: 'git has applied the changes',
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'the changes can be discarded again' },
    taint: 'if suspicious',
    ...OPERATOR_CHANGE,
    asksMachines: true,
    exemptions: ['quorum', 'protection'],
  },
  words: {
    action: 'Restore the changes of {label}',
    button: 'Restore',
    event: 'restore of the changes of',
    noun: 'Restore',
    doing: 'being restored',
    afterFailure: 'See /claude.',
  },
  input: () => z.strictObject({ run: runNumber }),
  key: ({ run }) => keyOf('claude', run),
  prepare: async (context, { run: id }) => {
    const claude = requireClaude(context)
    const run = claude.run(id)
    const { files, outcome } = await claude.review.read(id)
    const needless = outcome === 'discarded' ? undefined : 'its changes are not discarded'
    return claudeAction({
      about: String(id),
      label: runLabel(run),
      fingerprint: hashOf(files),
      whyNot: claude.writerOf(run) ? STILL_WORKS : needless,
      plan: {
        before: 'The changes of the run are discarded.',
        calls: [`git apply, with the changes in ${discardRefOf(id)}`],
        expected: 'The changes of the run are back.',
        undo: 'discard them again',
      },
      async run() {
        await claude.review.undoDiscard(id)
        return { text: 'The changes of the run are back.' }
      },
    })
  },
})

const STILL_WORKS = 'Claude Code still works there'

const hashOf = (files: unknown) => createHash('sha256').update(JSON.stringify(files)).digest('hex')

const whyNotNow = (
  writer: ClaudeRun | undefined,
  { files, outcome }: RepositoryChanges,
): string | undefined => {
  if (writer) return STILL_WORKS
  if (outcome === 'discarded') return 'its changes are discarded'
  return files.length === 0 ? 'there are no changes' : undefined
}
