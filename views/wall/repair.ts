/** A repair under way, as three rails in place of the news. */
import type { Incident } from '../../lib/incidents/store.ts'
import { moment } from '../components/labels.ts'
import type { WallRail } from '../components/wall-screen.ts'
import type { PanelData } from '../panels/types.ts'

const isRepaired = ({ state }: Incident) => state === 'acting' || state === 'verifying'

/**
 * The rails of the most urgent incident, or of one whose problem has just gone. Undefined if nothing is
 * repaired, or if they could be taken for the repair of another problem in the headline.
 */
export const railsOf = (data: PanelData): WallRail[] | undefined => {
  const [worst] = data.problems?.filter(({ severity }) => severity !== 'info') ?? []
  const incident = worst
    ? data.incidents?.open.find(({ id }) => id === worst.incident)
    : data.clearing?.find(isRepaired)
  if (!incident || !isRepaired(incident)) return undefined
  const isActing = incident.state === 'acting'
  return [
    { text: `detected ${moment(incident.seenSince, data)}`, share: 1 },
    isActing ? { text: 'repairing', share: 0.5 } : { text: 'repair ended', share: 1 },
    { text: 'verifying', share: isActing ? 0 : 0.5 },
  ]
}
