/** The page of an incident and its buttons, as tools. */
import * as z from 'zod'
import { defineForwardingTool, defineReadOnlyTool } from '../define-tool.ts'
import { OPERATOR_CHANGE } from '../presets.ts'
import { pagesOf } from './pages.ts'

const incidentInput = z.int().min(1)

export const incidentStatus = defineReadOnlyTool({
  name: 'incident_status',
  title: 'Cause and repair of an incident',
  description: 'One incident by its number: cause, log, changes, and the steps that repair it.',
  topic: 'jarvis',
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads an incident' },
    taint: 'always',
  },
  input: () => z.strictObject({ incident: incidentInput }),
  read: async (context, { incident }, reader) =>
    (await pagesOf(context)).readIncident(incident, reader),
})

export const incidentRepair = defineForwardingTool({
  name: 'incident_repair',
  title: 'Repair an incident',
  description: 'Requests a step that incident_status offers. Prefer it for any fix.',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'RED',
      reason: 'the tools of its step decide',
      when: 'if a tool of its step is',
    },
    taint: 'if suspicious',
    ...OPERATOR_CHANGE,
    exemptions: ['quorum', 'protection'],
  },
  // The step is required, so that an incident which has moved on gets no other repair than the one that was read.
  input: () => z.strictObject({ incident: incidentInput, step: z.string().min(1).max(100) }),
  resolve: async (context, { incident, step }) =>
    (await pagesOf(context)).resolveStep(incident, step),
  forward: async (context, { incident, step }, from) =>
    (await pagesOf(context)).requestStep(incident, step, from),
})
