/**
 * A sweep asserts the same of many cases. `npm run test:all` plays every case. The other commands play a
 * fixed part of the costliest sweeps, because CI has 15 minutes on two cores.
 */
export const WHOLE_SWEEPS = 'WHOLE_SWEEPS'

export const isWhole = process.env[WHOLE_SWEEPS] === '1'

/** The first of `cases`, and from there one in `step`. */
export const partOf = <Case>(cases: readonly Case[], step: number): Case[] =>
  cases.filter((_, i) => isWhole || i % step === 0)
