import * as z from 'zod'
import { limits, limitText } from '../../base/limits.ts'
import { defineReadOnlyTool } from '../define-tool.ts'
import { changesInput, fileInput, wantedFrom } from './create.ts'
import { environmentsOf } from './target.ts'

export const environmentPlan = defineReadOnlyTool({
  name: 'environment_plan',
  title: 'Plan an environment',
  description:
    'Shows on which node an environment would be created, with the exact calls and the scripts that would run. Changes nothing.',
  topic: 'environments',
  rules: {
    tier: {
      lowest: 'GREEN',
      highest: 'GREEN',
      reason: 'reads an environment file and the free space of nodes',
    },
    taint: 'if suspicious',
  },
  input: () =>
    z.strictObject({
      file: fileInput,
      ...changesInput,
      text: z
        .string()
        .max(limits.file.most, limitText(limits.file))
        .optional()
        .meta({ description: 'YAML to plan in place of the file.' }),
    }),
  read: async (context, args) => {
    const environments = environmentsOf(context)
    const settings = wantedFrom(environments, args)
    const { placement, calls, scripts, needsRoot } = await environments.plan(settings)
    const { name } = settings
    return {
      text: [
        `${name} would be made on ${placement.node}, with its disk on ${placement.storage}.`,
        ...calls.map((call) => `- ${call}`),
        ...scripts.map((script) => `- in the container: ${script}`),
        ...(needsRoot.length > 0 ? [`Needs root on the node: ${needsRoot.join(', ')}.`] : []),
      ].join('\n'),
      data: { name, ...placement, calls, scripts, needsRoot },
    }
  },
})
