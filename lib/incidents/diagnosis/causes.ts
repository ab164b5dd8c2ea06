/** The few causes into which the API and the pages sort all reasons of an outage. */

export const causes = [
  'crashed',
  'hangs',
  'starting',
  'busy',
  'stopped',
  'blocked',
  'dependency',
  'certificate',
  'wrong-check',
  'unknown',
] as const

/** `blocked`: the way to the service is broken. `dependency`: something that it needs has failed. */
export type Cause = (typeof causes)[number]

/** With these causes, the service itself is not at fault. */
export const liesElsewhere = (cause: Cause): boolean =>
  ['blocked', 'certificate', 'dependency', 'stopped', 'wrong-check'].includes(cause)

/** For the line "Cause" of an incident. */
export const CAUSE_WORDS: Record<Cause, string> = {
  crashed: 'It has crashed',
  hangs: 'It hangs',
  starting: 'It seems to be starting',
  busy: 'It is busy',
  stopped: 'It has been stopped',
  blocked: 'It cannot be reached over the network',
  dependency: 'Something that it needs has failed',
  certificate: 'Its certificate is not accepted',
  'wrong-check': 'The check seems to be wrong',
  unknown: 'Unknown',
}
