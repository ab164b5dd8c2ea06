/** Connects the language models to their keys in the secret store. */
import type { ModelsConfig } from '../../base/config/model-settings.ts'
import type { Secrets } from './secrets.ts'

/** The same settings; a key is read for each use, so a new one counts at once. */
export const withStoredKeys = <C extends ModelsConfig>(config: C, secrets: Secrets): C => {
  const key = (name: string) => ({
    exists: () => secrets.has(name),
    read: (usedBy: string) => secrets.read(name, { usedBy }),
  })
  const { claude, local, cloud } = config
  return {
    ...config,
    ...(claude && { claude: { ...claude, apiKey: claude.apiKey ?? key('claude-key') } }),
    ...(local && { local: { ...local, apiKey: local.apiKey ?? key('local-key') } }),
    ...(cloud && { cloud: { ...cloud, apiKey: cloud.apiKey ?? key(`${cloud.provider}-key`) } }),
  }
}
