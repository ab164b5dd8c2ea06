/** How Claude Code is started: arguments, environment and first messages. */
import type { ClaudeGrant } from '../access.ts'
import { initializeMessage, promptMessage, readEvents, TESTED_VERSIONS } from '../protocol.ts'
import type { Launch } from '../runner.ts'
import { holderOf } from '../take-over.ts'
import type { ClaudeRun, ClaudeTarget } from '../types.ts'
import type { Driver } from './driver.ts'

/** Projects bring settings that could allow tools and run commands, so only those of the user count. */
const SOURCES = ['--setting-sources', 'user']

const launch = (
  run: ClaudeRun,
  target: ClaudeTarget,
  { env, servers }: ClaudeGrant,
  notes = '',
): Launch => {
  const { prompt, folder, inTerminal } = run.options
  const shared = ['claude', ...sessionArgs(run, target, notes)]
  return {
    folder,
    input: initializeMessage('start') + promptMessage(prompt),
    env: { CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC: '1', DISABLE_AUTOUPDATER: '1', ...env },
    args: inTerminal ? holderOf(shared) : [...shared, ...headlessArgs(run)],
    ...(Object.keys(servers).length > 0 && { mcp: JSON.stringify({ mcpServers: servers }) }),
  }
}

const sessionArgs = (
  { session, options }: ClaudeRun,
  { settings }: ClaudeTarget,
  notes: string,
): string[] => {
  const { model, mode, resumes } = options
  const prompt = [
    notes && `The CLAUDE.md of this project says:\n\n${notes}`,
    settings.instructions,
  ].filter(Boolean)
  // Jarvis decides about its own tools when they are called; a question before that would be a second one.
  const allowed = [
    ...settings.allowed_tools,
    ...(settings.jarvis === 'none' ? [] : ['mcp__jarvis']),
  ]
  return [
    ...SOURCES,
    ...(prompt.length > 0 ? [`--append-system-prompt=${prompt.join('\n\n')}`] : []),
    ...[resumes === undefined ? '--session-id' : '--resume', session],
    ...['--permission-mode', mode],
    ...(model ? [`--model=${model}`] : []),
    // With "=", no entry can pass for an option.
    ...allowed.map((tool) => `--allowedTools=${tool}`),
    '--strict-mcp-config',
  ]
}

const headlessArgs = ({ options }: ClaudeRun): string[] => [
  ...['-p', '--input-format', 'stream-json', '--output-format', 'stream-json'],
  ...['--verbose', '--permission-prompt-tool', 'stdio'],
  ...(options.isSubscription ? [] : ['--max-budget-usd', String(options.budgetUsd)]),
  ...['--max-turns', String(options.maxTurns)],
]

export const claudeCode: Driver = {
  testedVersions: TESTED_VERSIONS,
  success: 'result',
  launch,
  readEvents,
}
