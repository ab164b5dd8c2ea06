import type { ContextFiles } from '../../projects/context/context-files.ts'
import type { Requester } from '../action-store.ts'
import type { Result, ToolExecutor } from '../types.ts'
import { describeFiles } from './publish-context.ts'

type Options = { tools: Pick<ToolExecutor, 'call' | 'last'>; contextFiles: ContextFiles }

/** Calls `publish_context` if a file is due, so that a quiet scan costs no action and no approval. */
export const updateContext = async (
  { tools, contextFiles }: Options,
  caller: Requester,
): Promise<Omit<Result, 'took'>> => {
  const files = await contextFiles.check()
  if (!files.some(({ isDue }) => isDue))
    return {
      state: files.every(({ state }) => state === 'current') ? 'done' : 'warnings',
      text: describeFiles(files) || 'No context files are configured.',
    }
  const publish = () => tools.call({ tool: 'publish_context', args: {}, caller })
  const earlier = tools.last('context-files')?.id ?? 0
  const result = await publish()
  // A machine's first call after an approval only reports how the approved action ended.
  return result.id !== undefined && result.id <= earlier ? publish() : result
}
