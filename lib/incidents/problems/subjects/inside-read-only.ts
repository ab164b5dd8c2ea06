/** File systems in guests that have turned read-only, as they do after a disk error. */
import { rebootGuest } from '../../repairs/guest.ts'
import { FACT, failure, subject } from '../define.ts'
import { enter, limitedRule, type Repeated } from '../inside-rules.ts'
import { type Reasoned, sh } from '../manual.ts'
import { nameDisk, pageLine } from '../words.ts'

export const READ_ONLY: Repeated = {
  kind: 'guest.read-only',
  parts: ['readOnly'],
  plural: 'file systems that have turned read-only',
  judge: ({ readOnlyMounts = [] }, { kind }) =>
    readOnlyMounts.map((path) => ({
      says: `has a file system that has turned read-only (${path})`,
      words: { headline: `${nameDisk(path)} has turned read-only` },
      severity: 'crit',
      evidence: [pageLine('Mount point', path)],
      nextStep:
        kind === 'qemu'
          ? 'This usually follows a disk error, and nothing can be saved there now. Reboot the VM, which checks its file systems. If the fault returns, check its storage.'
          : 'This usually follows a disk error. Read the kernel log and check the storage, then check the file system. Nothing can be saved there until then.',
      detail: path,
    })),
}

const checkFileSystem: Reasoned = (target) => ({
  why: 'Writing to a damaged file system can lose more data, so find the cause first.',
  commands:
    target.cli === 'pct'
      ? [
          ['See what the kernel says', 'journalctl -k -p err -e'],
          ['Shut the container down', sh`pct shutdown ${target.vmid}`],
          ['Check the volume: rootfs, mp0 …', sh`pct fsck ${target.vmid} --device VOLUME`],
        ]
      : [
          ['See what its kernel says', `${enter(target)} dmesg --level=err,crit`],
          ['Reboot it, which checks its file systems', sh`qm reboot ${target.vmid}`],
        ],
  tab: 'guest/console',
})

export const readOnlyProblems = subject({
  'guest.read-only': failure('File system in a guest read-only', limitedRule(READ_ONLY), FACT, {
    recovery: (detail) => `${nameDisk(detail)} is no longer read-only`,
    repair: rebootGuest,
    manual: checkFileSystem,
  }),
})
