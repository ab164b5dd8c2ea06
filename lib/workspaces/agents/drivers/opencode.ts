/** OpenCode, as `opencode run --format json`. It cannot ask there, so what is not allowed is denied. */
import type { ClaudeGrant } from '../access.ts'
import { fields, type JsonFields, parseObject, text } from '../json-fields.ts'
import { BUDGET_REFUSAL, type ClaudeEvent, type TurnOutcome } from '../protocol.ts'
import type { ClaudeSettings, RunOptions } from '../types.ts'
import type { Driver } from './driver.ts'

export const openCode: Driver = {
  testedVersions: ['1.19.5'],
  success: 'exit',
  launch({ id, options }, { settings }, grant) {
    const { prompt, folder, agentSession } = options
    const preface = agentSession ? [] : [READ_INSTRUCTIONS, settings.instructions]
    const input = [...preface, prompt].filter(Boolean).join('\n\n')
    return {
      folder,
      input,
      env: { ...SWITCHES, OPENCODE_CONFIG_CONTENT: configOf(options, settings, grant) },
      args: [
        ...['sh', '-c', wrapperOf(input), 'sh'],
        ...['opencode', 'run', '--format=json', '--agent=jarvis'],
        // Without a title, it pays a model for one.
        agentSession ? `--session=${agentSession}` : `--title=Run ${id}`,
      ],
    }
  },
  readEvents(line) {
    const event = parseObject(line)
    const part = fields(event.part)
    switch (event.type) {
      case 'step_start':
        return readSession(event)
      case 'text':
        return [{ type: 'text', text: text(part.text) }]
      case 'tool_use':
        return readTool(part)
      case 'step_finish':
        return readTurn(text(part.reason))
      case 'error':
        return [...readSession(event), readError(fields(event.error))]
      default:
        return []
    }
  },
}

const DEFAULT_MODEL = 'claude-sonnet-5-5'
const READ_INSTRUCTIONS =
  'If the working directory has an AGENTS.md, read it first and follow what it says about the project.'

const SWITCHES = {
  // Settings and plugins could allow tools and run commands.
  OPENCODE_DISABLE_PROJECT_CONFIG: '1',
  OPENCODE_PURE: '1',
  OPENCODE_DISABLE_MODELS_FETCH: '1',
  OPENCODE_DISABLE_AUTOUPDATE: '1',
}

/** Despite the switches, 1.19.5 runs the plugins in these, from its folder upwards. */
const REFUSE_PROJECT_SETTINGS = `(cd -P . && while :; do
  for name in .opencode opencode.json opencode.jsonc; do
    [ ! -e $name ] || { echo "Not started: OpenCode would run plugins from $PWD/$name. Move it away, then start again." >&2; exit 1; }
  done
  [ ! . -ef / ] || exit 0; cd .. || exit 1
done) || exit 1`

/**
 * OpenCode begins at the end of its input, which the runner keeps open. Its commands have process groups
 * of their own, so those that outlive it are found by a variable that they inherit.
 */
const wrapperOf = (input: string) => `${REFUSE_PROJECT_SETTINGS}
trap 'stopped=130' INT TERM
head -c ${Buffer.byteLength(input)} | JARVIS_AGENT="$JARVIS_RUN" "$@"; code=$?
grep -lszxF "JARVIS_AGENT=$JARVIS_RUN" /proc/[0-9]*/environ | cut -d/ -f3 | xargs -r kill -KILL 2>/dev/null
exit "\${stopped:-$code}"`

const configOf = ({ model, mode }: RunOptions, settings: ClaudeSettings, { env }: ClaudeGrant) => {
  const relay = {
    baseURL: `${env.ANTHROPIC_BASE_URL}/v1`,
    apiKey: 'unused',
    headers: { authorization: `Bearer ${env.ANTHROPIC_AUTH_TOKEN}` },
  }
  const permission = permissionsOf(mode, settings.allowed_tools)
  return JSON.stringify({
    enabled_providers: ['anthropic'],
    provider: { anthropic: { options: relay } },
    model: `anthropic/${model ?? DEFAULT_MODEL}`,
    permission: { '*': 'deny' },
    // The rules of an agent win over those in the settings of the user.
    agent: { jarvis: { mode: 'primary', permission } },
    share: 'disabled',
    snapshot: false,
    // Both run programs of the repository.
    formatter: false,
    lsp: false,
  })
}

/** Files such as .git/config and .profile would turn an edit into a command. */
const EDITABLE_FILES = { '*': 'allow', '.*': 'deny', '*/.*': 'deny', '*opencode.json*': 'deny' }

/** The last rule that matches counts. */
const permissionsOf = (mode: RunOptions['mode'], allowed: readonly string[]) => {
  const mayUse = (tool: string) => mode !== 'plan' && allowed.includes(tool)
  return {
    '*': 'deny',
    ...{ read: 'allow', glob: 'allow', grep: 'allow', todowrite: 'allow' },
    ...((mode === 'acceptEdits' || mayUse('Edit')) && { edit: EDITABLE_FILES }),
    ...(mayUse('Bash') && { bash: 'allow' }),
    ...(mayUse('WebFetch') && { webfetch: 'allow' }),
  }
}

/** The id becomes an argument of the next run. */
const readSession = ({ sessionID }: JsonFields): ClaudeEvent[] =>
  /^ses_\w{1,60}$/.test(text(sessionID)) ? [{ type: 'session', id: text(sessionID) }] : []

const TOOL_NAMES = new Map(
  ['Bash', 'Read', 'Edit', 'Write', 'Glob', 'Grep', 'WebFetch', 'TodoWrite'].map((name) => [
    name.toLowerCase(),
    name,
  ]),
)
const DENIED = /^(The user has specified a rule|Model tried to call unavailable tool)/
const REFUSAL = 'Refused: this run may not do that, and OpenCode cannot ask.'

/** OpenCode reports a tool only when it has ended. */
const readTool = (part: JsonFields): ClaudeEvent[] => {
  const { status, input, output, error } = fields(part.state)
  const id = text(part.callID)
  const name = TOOL_NAMES.get(text(part.tool)) ?? text(part.tool)
  const result = DENIED.test(text(error)) ? REFUSAL : text(error ?? output)
  return [
    { type: 'tool', id, name, input: fields(input) },
    { type: 'tool-result', id, text: result, isError: status !== 'completed' },
  ]
}

const readTurn = (reason: string): ClaudeEvent[] =>
  reason === 'stop' || reason === 'tool-calls'
    ? [{ type: 'turn', isLast: reason === 'stop' }]
    : [failure('failed', `The answer of the model broke off (${reason}).`)]

const readError = ({ name, data }: JsonFields): ClaudeEvent => {
  const { message, statusCode } = fields(data)
  const said = text(message) || text(name)
  if (said.includes(BUDGET_REFUSAL)) return failure('budget', BUDGET_REFUSAL)
  return failure(statusCode === 401 ? 'login' : 'failed', said)
}

const failure = (outcome: TurnOutcome, text: string): ClaudeEvent => ({
  type: 'failure',
  outcome,
  text,
})
