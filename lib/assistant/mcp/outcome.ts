/**
 * Converts the result of a tool into an MCP result: text for the model, the same as data, and the
 * next step.
 */

import { paths } from '../../base/urls.ts'
import type { ExecutorResult } from '../../tools/types.ts'
import { actionUri } from './resources.ts'

export type McpResult = {
  content: { type: 'text'; text: string }[]
  structuredContent: Record<string, unknown>
  isError?: true
}

/** `base`: public address of the server, such as `https://jarvis.home:4000`. */
export const toMcpResult = (result: ExecutorResult, base: string): McpResult => {
  const { state, site, text, data, took, id, approval, error } = result
  const next = nextStep(result, base)
  const rule = error?.details?.rule
  return {
    content: [
      { type: 'text', text: [text, ...argumentErrors(result), next].filter(Boolean).join('\n') },
    ],
    structuredContent: {
      state,
      ...(site && { site }),
      text,
      took,
      ...(data && { data }),
      ...(approval && {
        approval: {
          id: approval.id,
          url: base + paths.approval(approval.id),
          expires: new Date(approval.expires).toISOString(),
        },
      }),
      ...(id !== undefined && { action: { id, uri: actionUri(id), url: base + paths.action(id) } }),
      ...(rule && { rule }),
      ...(next && { next }),
    },
    ...((state === 'failed' || state === 'refused') && { isError: true as const }),
  }
}

const nextStep = (
  { state, id, approval, error }: ExecutorResult,
  base: string,
): string | undefined => {
  if (approval)
    return `A person must approve or deny it at ${base}${paths.approval(approval.id)}. Afterwards, call this tool again with the same arguments to get the outcome.`
  if (state === 'running')
    return `It is still running. Read ${actionUri(id!)} for the outcome; do not call the tool again.`
  // The hint names the HTTP API, but MCP clients have their own list of tools.
  return error?.next?.replace('GET /api/tools', 'tools/list')
}

/** Every invalid argument on its own line. */
const argumentErrors = ({ error }: ExecutorResult): string[] =>
  error?.kind === 'invalid'
    ? Object.entries(error.details ?? {})
        .filter(([name]) => name !== 'rule')
        .map(([name, why]) => `${name}: ${why}`)
    : []
