/** File systems of a node that have turned read-only. */
import { FACT, failure, subject } from '../define.ts'
import { nodeFactRule } from '../fact-rules.ts'
import { type Reasoned, sh } from '../manual.ts'
import { pageLine } from '../words.ts'
import { networkMounts } from './network.ts'

const readOnly = nodeFactRule(networkMounts, ({ readOnly: paths }) =>
  paths.map((path) => ({
    says: `has a file system that has turned read-only (${path})`,
    severity: 'crit',
    evidence: [pageLine('Mount point', path)],
    nextStep:
      'Its disk may be failing, and nothing can be saved there. Read the kernel log and copy what you need before you check the file system or reboot.',
    detail: path,
  })),
)

const findDiskError: Reasoned = ({ detail }) => ({
  why: 'Writing to a damaged file system can lose more data, so find the cause first.',
  commands: [
    // The journal may be on that file system, and then lacks the error.
    ['See what the kernel says', 'dmesg --level=err,crit'],
    ['Find its disk', sh`findmnt ${detail}`],
  ],
  tab: 'node/jsconsole',
})

export const nodeReadOnlyProblems = subject({
  'node.read-only': failure('File system of a node read-only', readOnly, FACT, {
    recovery: (detail) => `${detail} on {name} is no longer read-only`,
    manual: findDiskError,
  }),
})
