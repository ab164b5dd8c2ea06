/** Keeps or discards what a run of Claude Code has changed. */
import { createHash } from 'node:crypto'
import * as z from 'zod'
import { count } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import { isBranch } from '../../claude/changes.ts'
import type { Run } from '../../claude/types.ts'
import { defineActionTool } from '../define-tool.ts'
import { claudeAction, requireClaude, runLabel, runNumber } from './action.ts'

const common = { topic: 'jarvis' as const, tasks: [] }

export const claudeCommit = defineActionTool({
  ...common,
  name: 'claude_commit',
  title: 'Commit the changes of Claude Code',
  description: 'Commits what a run has changed on a branch in its environment. Pushes nothing.',
  proof: 'git has committed it',
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'a commit can be reverted' },
    taint: 'if suspicious',
    approver: 'operate',
    destroysGuest: false,
    takesNodeDown: false,
    hiddenFromViewers: 'nothing',
    proposable: true,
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
    const { files } = await claude.changes(id)
    return claudeAction({
      about: String(id),
      label: runLabel(run),
      fingerprint: hashOf(files),
      whyNot: whyNotNow(claude.writerOf(run), files),
      plan: {
        before: `${count(files.length, 'file')} changed.`,
        calls: [`git commit on ${branch}: ${harmless(message)}`],
        expected: `The branch ${branch} has the changes.`,
        showsCalls: true,
        undo: 'git reset HEAD~1 in the environment',
      },
      async run() {
        await claude.commit(id, { branch, message, author: by.name })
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
    'Resets the repository of a run to its last commit. Uncommitted changes are lost, also those of people.',
  proof: 'git has no changes left',
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'uncommitted changes are lost' },
    taint: 'if suspicious',
    approver: 'operate',
    destroysGuest: false,
    takesNodeDown: false,
    hiddenFromViewers: 'nothing',
    proposable: true,
    exemptions: ['quorum', 'protection'],
  },
  words: {
    action: 'Discard the changes of {label}',
    button: 'Discard permanently',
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
    const { files } = await claude.changes(id)
    const names = harmless(files.map((f) => f.path).join(', '), 600)
    return claudeAction({
      about: String(id),
      label: runLabel(run),
      fingerprint: hashOf(files),
      whyNot: whyNotNow(claude.writerOf(run), files),
      plan: {
        before: `${count(files.length, 'file')} changed: ${names}.`,
        calls: ['git reset --hard', 'git clean -fd'],
        expected: 'All files are as in the last commit.',
        undo: 'none',
        goes: `These changes are lost: ${names}`,
        stays: 'Everything that is committed',
      },
      async run() {
        await claude.discard(id)
        return { text: 'All files are as in the last commit.' }
      },
    })
  },
})

const hashOf = (files: unknown) => createHash('sha256').update(JSON.stringify(files)).digest('hex')

const whyNotNow = (writer: Run | undefined, files: readonly unknown[]) =>
  writer ? 'Claude Code still works there' : files.length === 0 ? 'there are no changes' : undefined
