/** The dashboard on one screen of a terminal, with the addresses of the details. */
import { paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { sentenceOf, stepWords } from '../cluster/headline.ts'
import { wrapText } from '../components/text-table.ts'
import { incidents } from '../panels/incidents.ts'
import type { PanelData } from '../panels/types.ts'
import { tilesText, wallOf } from './wall.ts'

const MOST_INCIDENTS = 5

const FOOT = [
  '● up   ■ failed   ▲ needs attention   ○ off   □ unknown',
  'More: /f/checks /f/guests /f/incidents /f/approvals /f/updates /?part=all',
].join('\n')

export const hudSummary = (snapshot: ClusterSnapshot, extra: PanelData): string => {
  const sentence = sentenceOf(snapshot, extra)
  return [
    wrapText([sentence.first, ...stepWords(sentence), sentence.rest]),
    listIncidents(snapshot, extra),
    tilesText(wallOf(snapshot, extra)),
    FOOT,
  ]
    .filter(Boolean)
    .join('\n\n')
}

const listIncidents = (snapshot: ClusterSnapshot, extra: PanelData): string => {
  const { rows, open } = incidents.model(snapshot, extra)
  if (open === 0) return ''
  const listed = rows.slice(0, Math.min(open, MOST_INCIDENTS))
  return wrapText([
    `INCIDENTS  ${open} open`,
    ...listed.map(({ source, title }) => `${paths.incident(source.id)}  ${title}`),
  ])
}
