/**
 * Describes tools for MCP clients, with schemas and hints. The hints are only for the client's user
 * interface; the tool executor does not use them.
 */
import type { Tool } from '../../tools/define-tool.ts'

/** One output schema for all tools, to save tokens. */
const answer = {
  type: 'object',
  properties: {
    state: { enum: ['done', 'warnings', 'failed', 'refused', 'running', 'needs-approval'] },
    text: { type: 'string' },
    data: { type: 'object' },
    took: { type: 'number', description: 'seconds' },
    approval: { type: 'object' },
    action: { type: 'object' },
    rule: { type: 'string' },
    next: { type: 'string' },
  },
  required: ['state', 'text', 'took'],
} as const

export type ToolDescription = {
  name: string
  title: string
  description: string
  inputSchema: { type: 'object'; [key: string]: unknown }
  outputSchema: typeof answer
  annotations: {
    title: string
    readOnlyHint: boolean
    destructiveHint: boolean
    idempotentHint: boolean
    openWorldHint: boolean
  }
}

/** `mayHarm`: whether the tool can be RED. */
export const describe = (tool: Tool, canBeRed: boolean): ToolDescription => {
  const { name, title, description } = tool
  const isReadOnly = tool.kind === 'read'
  return {
    name,
    title,
    description,
    inputSchema: withoutDefaults(tool.schema),
    outputSchema: answer,
    annotations: {
      title,
      readOnlyHint: isReadOnly,
      destructiveHint: !isReadOnly && canBeRed,
      idempotentHint: isReadOnly || (tool.kind === 'action' && tool.idempotent === true),
      openWorldHint: false,
    },
  }
}

const LARGEST_VMID = 999_999_999

/** MCP assumes the dialect, and a limit that no sensible number reaches would only cost a model tokens. */
const withoutDefaults = (schema: object) => {
  const isDefault = (key: string, value: unknown): boolean =>
    key === '$schema' || (key === 'maximum' && Number(value) >= LARGEST_VMID)
  const rest: object = JSON.parse(JSON.stringify(schema), (key, value) =>
    isDefault(key, value) ? undefined : value,
  )
  return { type: 'object' as const, ...rest }
}
