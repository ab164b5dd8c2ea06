import type { ContextFiles } from '../../workspaces/projects/context/context-files.ts'
import type { ExecutorResult, ToolExecutor, ToolRequest } from '../types.ts'
import { describeFiles } from './publish-context.ts'

type Options = {
  tools: Pick<ToolExecutor, 'call' | 'last'>
  contextFiles?: Pick<ContextFiles, 'check'> | undefined
}

/** Calls `publish_context` if a file is due, so that a quiet scan costs no action and no approval. */
export const updateContext = async (
  { tools, contextFiles }: Options,
  request: Omit<ToolRequest, 'tool' | 'args'>,
): Promise<ExecutorResult> => {
  const files = (await contextFiles?.check()) ?? []
  if (files.length > 0 && !files.some(({ isDue }) => isDue))
    return {
      state: files.every(({ state }) => state === 'current') ? 'done' : 'warnings',
      text: describeFiles(files),
      took: 0,
    }
  const publish = () => tools.call({ ...request, tool: 'publish_context', args: {} })
  const earlier = tools.last('context-files')?.id ?? 0
  const result = await publish()
  // A machine's first call after an approval only reports how the approved action ended.
  return result.id !== undefined && result.id <= earlier ? publish() : result
}
