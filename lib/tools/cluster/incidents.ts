import * as z from 'zod'
import { days } from '../../base/clock.ts'
import { age, count } from '../../base/format.ts'
import { mayReadLogs } from '../../base/mask/log-access.ts'
import { endText, incidentSentence } from '../../base/sentences/incidents.ts'
import { sentenceOf } from '../../base/sentences/problem.ts'
import { withoutLogLines } from '../../incidents/problems/log-evidence.ts'
import type { Incident } from '../../incidents/store.ts'
import { defineReadOnlyTool } from '../define-tool.ts'
import { joinLines } from '../text-table.ts'

const MAX_DAYS = 31
const MAX_SHOWN = 30

export const incidentList = defineReadOnlyTool({
  name: 'incident_list',
  title: 'Incidents',
  description: 'What is wrong now, and what was: since when, evidence, what ended it.',
  topic: 'cluster',
  reach: 'all sites',
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads incidents' },
    taint: 'always',
  },
  input: () =>
    z.strictObject({
      days: z
        .int()
        .min(1)
        .max(MAX_DAYS)
        .optional()
        .meta({ description: 'Also those that ended in these days; default 1.' }),
    }),
  read: async ({ incidents, clock }, { days: back = 1 }, reader) => {
    const now = clock.now()
    const uncompared = incidents?.clearing().filter(({ end }) => end?.awaitsData) ?? []
    const open = (incidents?.active() ?? []).map((one) =>
      mayReadLogs(reader.caller) ? one : withoutLogLines(one),
    )
    const ended = incidents?.ended({ endedSince: now - days(back), limit: MAX_SHOWN }) ?? []
    return {
      text: joinLines([
        open.length + uncompared.length === 0
          ? 'Nothing is wrong now.'
          : `${count(open.length + uncompared.length, 'open incident')}:`,
        ...open.slice(0, MAX_SHOWN).map((i) => openLine(i, now)),
        open.length > 0 && 'incident_status has the details and the repair of each.',
        ...uncompared.map((one) => `- #${one.id}: ${incidentSentence(one)}`),
        ended.length > 0 && `Resolved within ${count(back, 'day')}:`,
        ...ended.map(
          (i) => `- ${sentenceOf(i)} Ended ${age(i.endedAt, now)} ago: ${endText(i.end?.cause)}.`,
        ),
      ]),
      data: { open: open.slice(0, MAX_SHOWN).map(dataOf), ended: ended.map(dataOf) },
    }
  },
})

const openLine = (incident: Incident, now: number): string => {
  const { id, severity, evidence, nextStep, seenSince } = incident
  const known = evidence.map((e) => `${e.label}: ${e.value.replace(/\.$/, '')}`).join('; ')
  return `- #${id} ${severity}: ${sentenceOf(incident)} For ${age(seenSince, now)}.${known ? ` ${known}.` : ''}${nextStep ? ` ${nextStep}` : ''}`
}

const dataOf = ({ id, kind, object, severity, state, endedAt }: Incident) => ({
  id,
  kind,
  object,
  severity,
  state,
  endedAt: endedAt ?? null,
})
