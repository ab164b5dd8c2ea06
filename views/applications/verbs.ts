/** The actions that fit the state of an application, for its page and for the search. */
import type { JudgedApplication } from '../../lib/cluster/applications/types.ts'

type Offer = { verb: 'restart' | 'stop'; text: 'Start' | 'Restart' | 'Stop' }

export const offeredVerbs = ({
  parts,
  state,
}: Pick<JudgedApplication, 'parts'> & { state: string }): Offer[] => {
  const services = parts.filter(({ kind }) => kind !== 'check')
  const offers: Offer[] = []
  if (services.length > 0 && services.every((one) => one.state !== 'missing'))
    offers.push({ verb: 'restart', text: state === 'stopped' ? 'Start' : 'Restart' })
  // A part that is down may be in a crash loop, which only Stop ends.
  if (services.some((one) => one.state === 'up' || one.state === 'down'))
    offers.push({ verb: 'stop', text: 'Stop' })
  return offers
}
