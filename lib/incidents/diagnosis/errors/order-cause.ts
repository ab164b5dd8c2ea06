/** Orders the sentences that explain an incident, for its alert and its page. Pure. */

import type { Told } from '../../../base/sentences/problem.ts'
import type { WithOutage } from '../record.ts'
import { describeFlaw } from './flaws.ts'

/** The error of a crashed service is its cause, so it comes first, and says more than "Its service has failed". */
export const orderCause = (
  { outage, words }: WithOutage & Pick<Told, 'words'>,
  sentences: readonly string[],
  error: string | undefined,
  step?: string,
): (string | undefined)[] => {
  const { cause, reason, flaw } = outage?.diagnoses[0] ?? {}
  // The change and the error may both have named the file already.
  const file = outage?.suspects?.[0]?.subject
  const isTold = file && error?.includes(file) && flaw?.subject?.startsWith(file)
  const account = sentences.filter((one) => !(flaw && isTold && one === describeFlaw(flaw)))
  if (!error || cause !== 'crashed' || words?.isPlural) return [account.join(' '), step, error]
  const why = account.slice(words?.changed ? 1 : 0)
  return [
    words?.changed,
    error,
    why.slice(reason === 'failed' && outage?.checks.length && words?.why?.length ? 1 : 0).join(' '),
    step,
  ]
}
