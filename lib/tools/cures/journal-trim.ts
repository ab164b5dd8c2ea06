import * as z from 'zod'
import { bytes } from '../../base/format.ts'
import { journal } from '../../cluster/probes/commands/journal.ts'
import { VACUUM_JOURNAL } from '../../jobs/space/commands.ts'
import { nodeInput } from '../find-target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { nodeCure } from './node-cure.ts'
import { readProbe } from './reading.ts'

/** journald keeps the file it writes to, so a little more may remain. */
const ENOUGH = 600 * 1024 ** 2

export const journalTrim = nodeCure({
  name: 'journal_trim',
  title: 'Vacuum the journal of a node',
  description:
    'Deletes the oldest entries of the system log (journal) of a node, down to 500 MiB. journald would delete them later.',
  proof: 'the log takes up less than 600 MiB',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'deletes only old entries, which journald would drop later',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: { action: 'Trim the {label}', button: 'Trim', noun: 'Trim', doing: 'being trimmed' },
  input: () => z.strictObject({ node: nodeInput }),
  part: () => 'log',
  expected: 'The log takes up 500 MiB or less.',
  undo: 'none; old entries are gone',
  goes: 'The oldest journal entries are deleted',
  stays: 'Entries of the last days, and all other files',
  async look(read, { node }) {
    const { size } = await readProbe(read, journal)
    return { isWell: size <= ENOUGH, says: `The log of ${node} takes up ${bytes(size)}.` }
  },
  commands: () => VACUUM_JOURNAL.map((words) => ({ words })),
})
