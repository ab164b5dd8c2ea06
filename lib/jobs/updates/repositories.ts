/** The repositories that `apt-get update` could not refresh, with cause and remedy. Pure. */
import { harmless } from '../../base/sanitize.ts'

/** The first that matches counts. apt 2 checks signatures with gpgv, and apt 3 with sqv. */
const CAUSES = {
  changed: [
    /changed its '/,
    'it has changed its label, origin or codename',
    'If you expect that, run "apt-get update --allow-releaseinfo-change".',
  ],
  clock: [/not valid yet|Not live until/, 'its date lies in the future', 'Check the clock.'],
  'key-expired': [
    /EXPKEYSIG|Expired on/,
    'its signing key has expired',
    'Install the current key of its vendor.',
  ],
  key: [
    /NO_PUBKEY|Missing key|signature|sqv/,
    'its signature cannot be verified',
    'Install the current key of its vendor.',
  ],
  expired: [
    /is expired/,
    'its Release file has expired',
    'Check the clock, or choose another mirror.',
  ],
  login: [/^ *40[123] /, 'it refuses access', 'Check its login or subscription, or disable it.'],
  gone: [
    /^ *4(?:04|10) |File not found|No such file/,
    'it no longer exists at that address',
    'Correct or disable it in /etc/apt.',
  ],
  down: [
    /resolv|connect|timed out|^ *(?:5\d\d|429) /i,
    'it cannot be reached',
    'If that lasts, check the network, or disable it in /etc/apt.',
  ],
  unknown: [/^/, 'apt reports an error', 'Run "apt-get update" to see it.'],
} as const

type Cause = keyof typeof CAUSES

/** `name`: its address and suite. */
export type BrokenRepository = { name: string; cause: Cause }

const MOST = 50

/** From the lines `broken ADDRESS SUITE ERROR` of `apt_refresh`. A flat repository may have no suite. */
export const parseBroken = (output: string): BrokenRepository[] =>
  [...output.matchAll(/^broken (\S+ \S*) (.*)$/gm)].slice(0, MOST).map(([, name, error = '']) => ({
    name: harmless(name, 200),
    cause: (Object.keys(CAUSES) as Cause[]).find((cause) => CAUSES[cause][0].test(error))!,
  }))

export const mayRecover = ({ cause }: BrokenRepository): boolean =>
  cause === 'down' || cause === 'clock' || cause === 'unknown'

export const describeBroken = ({ name, cause }: BrokenRepository): string => {
  const [, why, remedy] = CAUSES[cause]
  return `The repository ${name} was left out, because ${why}. ${remedy}`
}
