/** The coding agents, as files and pages need to know them. lib/workspaces/agents/drivers/ runs them. */

export const AGENT_IDS = ['claude', 'opencode'] as const
/** Also the name of its program. */
export type AgentId = (typeof AGENT_IDS)[number]

export type AgentFacts = {
  id: AgentId
  name: string
  /** For buttons and labels. */
  shortName: string
  npmPackage: string
  /** It asks for permission, and can be taken over in a terminal. */
  isInteractive: boolean
}

const AGENTS: Record<AgentId, AgentFacts> = {
  claude: {
    id: 'claude',
    name: 'Claude Code',
    shortName: 'Claude',
    npmPackage: '@anthropic-ai/claude-code',
    isInteractive: true,
  },
  opencode: {
    id: 'opencode',
    name: 'OpenCode',
    shortName: 'OpenCode',
    npmPackage: 'opencode-ai',
    isInteractive: false,
  },
}

/** The settings of an environment, or the options of a run. */
export type WithAgent = { agent?: AgentId | undefined }

/** Claude Code, unless another agent is named. */
export const agentOf = ({ agent = 'claude' }: WithAgent = {}): AgentFacts => AGENTS[agent]

type Settings = WithAgent & {
  auth: string
  jarvis: string
  mcp: object
  allowed_tools: readonly string[]
}

/** No patterns: with `Bash(ls *)`, OpenCode also runs `ls >~/.profile` and `>file`. */
const OPENCODE_TOOLS = ['Read', 'Edit', 'Bash', 'WebFetch']

/** The settings below `claude` that their agent cannot keep to, each with the reason. */
export const unsupportedSettings = (settings: Settings): { key: string; reason: string }[] => {
  if (settings.agent !== 'opencode') return []
  const reasons = {
    auth: settings.auth !== 'relay' && 'OpenCode needs relay, which alone enforces its budget',
    jarvis: settings.jarvis !== 'none' && 'OpenCode does not get the tools of Jarvis',
    mcp: Object.keys(settings.mcp).length > 0 && 'OpenCode does not get MCP servers',
    allowed_tools:
      settings.allowed_tools.some((tool) => !OPENCODE_TOOLS.includes(tool)) &&
      `OpenCode takes only ${OPENCODE_TOOLS.join(', ')}, without patterns`,
  }
  return Object.entries(reasons).flatMap(([key, reason]) => (reason ? [{ key, reason }] : []))
}
