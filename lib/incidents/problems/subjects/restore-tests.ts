/** Backups that were tried in a copy and did not work, and scheduled tests that could not run. */
import { age } from '../../../base/format.ts'
import { harmless } from '../../../base/sanitize.ts'
import { paths } from '../../../base/urls.ts'
import { findGuest, guestKey, guestName } from '../../../cluster/state/find-guest.ts'
import type { RestoreTest } from '../../../cluster/state/past.ts'
import { buildGuestButton } from '../../repairs/repair.ts'
import { advice, FACT, failure, subject } from '../define.ts'
import { type Reasoned, sh } from '../manual.ts'
import type { ProblemRule } from '../types.ts'
import { sentenceLine } from '../words.ts'

/** The next step if the copy has booted, but its checks have not passed. */
const WITHOUT_NETWORK = {
  failed:
    'The copy had no network. If that service needs another machine, leave its check out of the test and the schedule. Otherwise, back the guest up again.',
  'not-run':
    'The copy was cut off from its database. Leave that check out of the test and the schedule.',
}

const ruleFor = (
  outcome: Exclude<RestoreTest['outcome'], 'passed'>,
  says: string,
  nextStep: string,
): ProblemRule => ({
  reads: 'poll',
  find: ({ restoreTests = new Map(), snapshot, now }) =>
    [...restoreTests].flatMap(([vmid, test]) => {
      const guest = test.outcome === outcome && findGuest(snapshot, vmid)
      if (!guest) return []
      const { at, text, backup, backupAt, job } = test
      const newest = snapshot.backups.find((state) => state.vmid === vmid)?.last
      const isReplaced = outcome === 'failed' && newest !== undefined && newest.at > at
      const usualStep = isReplaced ? 'There is a newer backup. Test it.' : nextStep
      const isCutOff = test.proof && outcome === 'not-run' && job
      return {
        object: guestKey(guest),
        name: `The backup of ${guestName(guest)}`,
        says,
        nextStep: test.proof && !isReplaced ? WITHOUT_NETWORK[outcome] : usualStep,
        button: isCutOff
          ? { text: 'Show the test', path: paths.job(job), isPage: true }
          : undefined,
        // The search of a repair has tried it, and that incident has told the owner.
        severity: test.hasWorkingOlder ? 'info' : 'warn',
        since: at,
        evidence: [
          sentenceLine('Result', harmless(text, 400)),
          ...(backup
            ? [{ label: 'Backup', value: `${harmless(backup, 200)}, ${age(backupAt, now)} old` }]
            : []),
          ...(job ? [{ label: 'Job', value: `#${job}` }] : []),
        ],
      }
    }),
  sees: () => true,
})

const byHand =
  (why: string): Reasoned =>
  ({ vmid }) => ({
    why,
    commands: [
      ['List its backups', sh`pvesm list STORAGE --content backup --vmid ${vmid}`],
      ['See which storage has room', 'pvesm status'],
    ],
    tab: 'guest/backup',
  })

export const restoreTestProblems = subject({
  'backup.test-failed': failure(
    'Restore test failed',
    ruleFor('failed', 'failed its restore test', 'Back it up again, and test the new backup.'),
    FACT,
    {
      button: (ref) => ({ text: 'Show backups', path: paths.guestBackups(ref), isPage: true }),
      manual: byHand('A backup cannot be repaired. It ends when a newer one has passed its test.'),
    },
  ),
  'backup.test-not-run': advice(
    'Restore test not possible',
    ruleFor('not-run', 'could not be tested', 'Remove the cause, and test it again.'),
    FACT,
    {
      button: (ref) => buildGuestButton('Test again', 'test', ref),
      manual: byHand('Only you can choose another storage or node, or make room.'),
    },
  ),
})
