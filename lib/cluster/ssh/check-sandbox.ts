/** Checks whether a host can build the sandbox of read-only commands, and says what it lacks. */
import type { ExecResult } from './exec.ts'
import { sandboxed } from './sandbox.ts'

const exactly = (value: string) => ({ value, glob: false, written: value })

/** Started as root, it succeeds if the sandbox works; `missingFor` reads the result. */
export const SANDBOX_CHECK: readonly string[] = sandboxed([
  { operator: '', args: ['cat', '/proc/1/stat'].map(exactly), redirects: [], access: [] },
])

/** What a host lacks, as the end of a sentence, and how to fix it. */
export type SandboxLack = { why: string; next: string }

const INSTALL = 'Install util-linux and perl there.'

/** By the error text of Debian 12 and of busybox 1.36, most specific first. */
const REASONS: readonly (readonly [RegExp, SandboxLack])[] = [
  [/perl'?: No such file/, { why: 'perl is missing there', next: INSTALL }],
  [/setpriv: (?:No such file|unrecognized)/, { why: 'it has no complete setpriv', next: INSTALL }],
  [
    /not permitted|denied/i,
    {
      why: 'it allows no new namespaces',
      next: 'Let Jarvis log in as root. In a container, enable the feature nesting.',
    },
  ],
  [/mount_setattr/, { why: 'its kernel is too old', next: 'Update it to Linux 5.12 or newer.' }],
  [
    /\/proc\/1\/stat/,
    { why: 'it hides the processes of other users', next: 'Mount /proc without hidepid.' },
  ],
]

/** Reads the result of `SANDBOX_CHECK`. Undefined if the sandbox works. */
export const missingFor = ({
  code,
  stderr,
}: Pick<ExecResult, 'code' | 'stderr'>): SandboxLack | undefined =>
  code === 0
    ? undefined
    : (REASONS.find(([pattern]) => pattern.test(stderr))?.[1] ?? {
        why: 'unshare is missing there',
        next: INSTALL,
      })
