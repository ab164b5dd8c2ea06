/** The protected objects, as text and JSON. */

import { shown } from '../components/safe-text.ts'
import { columns } from '../components/text-table.ts'
import { type ProtectionPage, sourceWords } from './protection.ts'

export const protectionText = (m: ProtectionPage): string => {
  if (!m.known)
    return `UNKNOWN  The dependencies are not known now: ${shown(m.unknown)} Until they are, every change needs approval.`
  const rows = m.known.protectedObjects.flatMap((s) =>
    s.why.map((why, i) => ({ ...s, why, source: sourceWords[s.sources[i]!], isFirst: i === 0 })),
  )
  return [
    m.self.sentence,
    '',
    ...columns(
      [
        { head: 'KEY', text: (r) => (r.isFirst ? shown(r.key) : ''), most: 40 },
        { head: 'NAME', text: (r) => (r.isFirst ? shown(r.label) : '') },
        { head: 'VITAL', text: (r) => (r.isFirst && r.vital ? 'vital' : '') },
        { head: 'BY', text: (r) => r.source },
        { head: 'WHY', text: (r) => shown(r.why), most: 200 },
      ],
      rows,
    ),
    ...(m.unmarked.length > 0
      ? ['', `Unprotected manually: ${m.unmarked.map((k) => shown(k)).join(', ')}.`]
      : []),
  ].join('\n')
}

export const protectionJson = (m: ProtectionPage) => ({
  known: m.known !== undefined,
  unknown: m.known ? null : (m.unknown ?? null),
  self: m.self,
  protected: (m.known?.protectedObjects ?? []).map(
    ({ key, label, why, sources, vital, fixed }) => ({
      key,
      label,
      why,
      sources,
      vital,
      fixed: fixed ?? null,
    }),
  ),
  edges: m.known?.edges ?? [],
  marked: m.marked,
  unmarked: m.unmarked,
})
