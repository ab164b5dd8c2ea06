import * as z from 'zod'
import { clean } from '../../base/log.ts'
import { describeLease, nameState, stateOf } from '../../workspaces/environments/state.ts'
import { defineReadOnlyTool } from '../define-tool.ts'
import { environmentsOf, labelOf } from './target.ts'

export const environmentList = defineReadOnlyTool({
  name: 'environment_list',
  title: 'List environments',
  description:
    'Lists the environments (containers that Jarvis created from files) with state, address and lease expiry, and the available environment files.',
  topic: 'environments',
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads the list of environments' },
    taint: 'if suspicious',
  },
  input: () => z.strictObject({}),
  read: async (context) => {
    const environments = environmentsOf(context)
    const { guests } = context.snapshot()
    const now = context.clock.now()
    const rows = environments.list().map((environment) => {
      const { name, vmid, node, address, endsAt, settings } = environment
      const condition = guests.find((g) => g.vmid === vmid)?.condition
      const job = environments.job(environment)
      const state = stateOf(environment, job, condition, now)
      const lease = describeLease(environment, now)
      const text = [`${labelOf(environment)}: ${nameState({ state, job })}`, address, lease]
        .filter(Boolean)
        .join(', ')
      return { text, data: { name, state, vmid, node, address, endsAt, job: job?.id }, settings }
    })
    const files = environments.files.list().filter((file) => !file.isAbstract)
    return {
      text: [
        ...(rows.length > 0 ? rows.map((row) => row.text) : ['No environment has been made yet.']),
        `Files: ${files.map((f) => `${f.name} (${clean(f.description)})`).join('; ') || 'none'}`,
      ].join('\n'),
      data: {
        environments: rows.map((row) => row.data),
        files: files.map(({ name, description }) => ({ name, description })),
      },
    }
  },
})
