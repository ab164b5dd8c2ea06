/** Pushes the commits of a run to a branch of the remote `origin`. */
import * as z from 'zod'
import { count } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import { isBranch } from '../../workspaces/agents/changes.ts'
import { defineActionTool, refusal } from '../define-tool.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { claudeAction, requireClaude, runLabel, runNumber } from './action.ts'

export const claudePush = defineActionTool({
  name: 'claude_push',
  title: 'Push the commits of Claude Code',
  description: 'Pushes the commits of a run to a branch of origin, never by force. Needs approval.',
  topic: 'jarvis',
  proof: 'the remote has accepted the push',
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'the commits leave the environment' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['quorum', 'protection'],
  },
  words: {
    action: 'Push the commits of {label}',
    button: 'Push',
    event: 'push of the commits of',
    noun: 'Push',
    doing: 'being pushed',
    afterFailure: 'Choose another branch, or push in a terminal.',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      run: runNumber,
      branch: z.string().refine(isBranch, 'not a name of a branch'),
    }),
  key: ({ run }) => keyOf('claude', run),
  async prepare(context, { run: id, branch }) {
    const claude = requireClaude(context)
    const run = claude.run(id)
    const { commit, outcome } = await claude.review.read(id)
    if (!commit || outcome === 'discarded')
      throw refusal('state', 'conflict', `Run ${id} has no commit.`, 'Commit its changes first.')
    const { url, defaultBranch, commits } = await claude.review.readRemote(id, commit)
    const isDefault = defaultBranch ? branch === defaultBranch : ['main', 'master'].includes(branch)
    const place = `the branch ${branch} of ${harmless(url, 300)}`
    return claudeAction({
      about: String(id),
      label: runLabel(run),
      fingerprint: JSON.stringify([commit, url, isDefault]),
      plan: {
        before: `The remote lacks ${count(commits.length, 'commit')}.`,
        calls: [`git push origin ${commit}:refs/heads/${branch}`],
        expected: `The commits are on ${place}.`,
        summary: `Jarvis pushes them to ${place}.`,
        undo: 'none',
        permanent: 'Jarvis cannot take a push back',
        isHarmless: !isDefault,
        keepsData: true,
        warnings: isDefault
          ? [`${branch} is the default branch, so everybody who pulls gets these commits`]
          : [],
        listings: commits.length > 0 ? [{ title: 'Commits', lines: commits }] : [],
      },
      async run() {
        await claude.review.push(id, commit, branch)
        return { text: `The commits are on ${place}.` }
      },
    })
  },
})
