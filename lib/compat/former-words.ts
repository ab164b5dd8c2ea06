/** Earlier releases stored only sentences and labels with incidents and repairs. This reads the fields from them. */
import type { Evidence, ProblemWords } from '../base/account/problem.ts'
import { withStop } from '../base/format.ts'

/** A failed disk has its label as its key. */
const KEYS = new Map([
  ['Reason', 'reason'],
  ['Log', 'log'],
  ['Possibly related', 'hint'],
  ['Same name', 'namesake'],
  ['Affected services', 'affected'],
  ['OSDs', 'osds'],
  ['Unhealthy since', 'since-start'],
  ['Disks in the node', 'disks'],
  ['Array', 'array'],
  ['Data errors', 'data-errors'],
  ['Serial number', 'serial'],
  ['Pending sectors', 'pending'],
  ['Uncorrectable sectors', 'uncorrectable'],
  ['Failed reads', 'readErrors'],
  ['Media errors', 'mediaErrors'],
  ['Reallocated sectors', 'reallocated'],
])

const ONLY_ON_PAGE = ['Failed unit', 'Log', 'On', 'Possibly related', 'Same name', 'State', 'Votes']

export const formerEvidence = (lines: readonly Evidence[], says: string): Evidence[] =>
  lines.map((stored) => {
    const line = { ...stored, key: KEYS.get(stored.label) ?? stored.label }
    const isSaid = line.sentence === undefined && says.includes(line.value)
    return isSaid || ONLY_ON_PAGE.includes(line.label) ? { ...line, sentence: '' } : line
  })

/** An outage said "is down", and then its diagnosis or the results of its checks. */
export const formerWords = (kind: string, says: string): ProblemWords => {
  if (kind !== 'check.down') return {}
  const [, state = says, mark, rest] = /^(.*?)([.:]) (.*)$/s.exec(says) ?? []
  const why = rest ? [withStop(mark === ':' ? `The check reports: ${rest}` : rest)] : []
  return { headline: `{name} ${state}`, why, isPlural: says.startsWith('are ') }
}
