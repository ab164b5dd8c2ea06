/** Ranks all suspects by the evidence against them. Only a change that stands out is called the cause. Pure. */
import { isKeyOf } from '../../../base/keys.ts'
import { isInside, isStrong, type Suspect } from '../record.ts'
import type { Candidate } from './types.ts'

const MOST_INSIDE = 5
const ORDER: readonly Suspect['evidence'][] = [
  'named',
  'first-start',
  'relapse',
  'needed',
  'nearby',
]

/** The files of a guest change most often, so their change is most likely a coincidence. */
const rankKind = ({ kind, machine, evidence }: Suspect): number => {
  if (kind === 'configuration') return 0
  if (isKeyOf('node', machine)) return kind === 'version' ? 1 : 2
  if (kind !== 'update') return 4
  // A single package or image that has failed to start says more than its whole update.
  return evidence === 'nearby' ? 3 : 5
}

/** The removal of a package deletes files too, so it comes before those files. */
export const isRemoval = ({ kind, after }: Suspect): boolean => kind === 'packages' && !after

export const compareSuspects = (a: Candidate, b: Candidate): number =>
  ORDER.indexOf(a.evidence) - ORDER.indexOf(b.evidence) ||
  rankKind(a) - rankKind(b) ||
  (b.naming ?? 0) - (a.naming ?? 0) ||
  Number(b.isOwn ?? false) - Number(a.isOwn ?? false) ||
  Number(isRemoval(b)) - Number(isRemoval(a)) ||
  b.at - a.at

/** A boot changes many things at once, so a change around a service is the cause only if the error names it. */
const standsOut = (first: Candidate, all: readonly Candidate[]): boolean =>
  !first.rivalsData &&
  (isInside(first) ? isStrong(first) : first.evidence === 'named') &&
  !all.some(
    ({ evidence, naming, subject }) =>
      evidence === first.evidence && naming === first.naming && subject !== first.subject,
  )

const identify = ({ changes, subject }: Suspect): number | string => changes[0] ?? subject

export const rankSuspects = (candidates: readonly Candidate[]): Suspect[] => {
  // Several services of an outage may share one change.
  const ranked = candidates
    .toSorted(compareSuspects)
    .filter(
      (one, _, all) =>
        !isInside(one) || one === all.find((other) => identify(other) === identify(one)),
    )
  const surplus = ranked.filter(isInside).slice(MOST_INSIDE)
  return ranked
    .filter((one) => !surplus.includes(one))
    .map(({ isOwn, naming, hasNotHelped, ...suspect }, index) => ({
      ...suspect,
      // Jarvis' own revert may have caused the error that names a change behind it.
      isCause: index === 0 && !hasNotHelped && !suspect.liesBehind && standsOut(ranked[0]!, ranked),
    }))
}
