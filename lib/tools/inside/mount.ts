/** Mounts a line of the fstab of a guest, such as a share whose server came too late for the boot. */
import * as z from 'zod'
import { seconds } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { keyOf } from '../../base/keys.ts'
import { guestScript } from '../../cluster/machine.ts'
import { outcomeOf } from '../containers/engine.ts'
import { defineActionTool, type PreparedAction } from '../define-tool.ts'
import { vmidInput } from '../guests/target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { readUntilExpected } from '../verify.ts'
import { type ReachedGuest, reachGuest } from './reach.ts'

/** The path needs no escapes in fstab or /proc/mounts. */
export const MOUNT_POINT = /^(?:\/(?!\.\.?(?:\/|$))[\w.@+-]+){1,20}$/

/** Docker creates empty folders below a missing mount, so only files count as content. */
export const MOUNT_STATE = guestScript(
  'mount-state',
  `if grep -qF " $(readlink -f "$1") " /proc/mounts; then echo mounted
elif ! awk -v path="$1" '$1 !~ /^#/ && ($2 == path || $2 == path "/") { found = 1 } END { exit !found }' /etc/fstab; then echo unlisted
elif [ -n "$(find "$1/" -xdev -type f 2>/dev/null | head -n 1)" ]; then echo used
else echo empty
fi`,
)

/** mount.nfs tries for two minutes (man 5 nfs, "retry"), and the next try of Jarvis is due sooner. */
export const MOUNT = guestScript('mount', 'timeout 25 mount "$1"')

const STATES = ['mounted', 'unlisted', 'used', 'empty'] as const
type State = (typeof STATES)[number]

const readState = async ({ run, label }: ReachedGuest, path: string): Promise<State> => {
  const { stdout } = await run({ script: MOUNT_STATE, args: [path], timeoutMs: seconds(15) })
  const state = STATES.find((one) => one === stdout.trim())
  if (!state) throw new AppError('failed', `${label} has not told whether ${path} is mounted.`)
  return state
}

export const guestMount = defineActionTool({
  name: 'guest_mount',
  title: 'Mount a share in a guest',
  description: 'Mounts a line of the fstab of a running guest that is not mounted.',
  topic: 'guests',
  hidden: true,
  proof: 'the guest lists the mount',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'RED',
      when: 'if the mount would hide files',
      reason: 'it can be unmounted again',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['asking at level 3'],
  },
  words: {
    action: 'Mount a share[ at {path}] in {label}',
    button: 'Mount',
    event: 'mount of a share in',
    tag: 'mounting a share',
    noun: 'Mount of a share',
    doing: 'mounting a share',
    afterFailure: 'Check that its server is there.',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      vmid: vmidInput,
      path: z
        .string()
        .max(255)
        .regex(MOUNT_POINT, 'expected the path of a mount point')
        .meta({ description: 'Its mount point, such as /mnt/nas.' }),
    }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid, path }): Promise<PreparedAction> {
    const guest = await reachGuest(context, vmid)
    const { label } = guest
    const before = await readState(guest, path)
    const describe = (state: State): string =>
      `${path} in ${label} is ${state === 'mounted' ? 'mounted' : 'not mounted'}.`
    const obstacles: Partial<Record<State, string>> = {
      mounted: `${path} in ${label} is mounted already.`,
      unlisted: `${path} is not in the fstab of ${label}.`,
    }
    const hiding = { tier: 'RED', reason: 'the mount hides the files in its folder' } as const
    return {
      label,
      targets: guest.targets,
      fingerprint: `${guest.fingerprint}|${before}`,
      plan: {
        before: describe(before),
        calls: [`${guest.via} mount ${path}`],
        expected: describe('mounted'),
        undo: `umount ${path}`,
        keepsData: true,
        stays: 'Files that were written into its folder; the mount hides them',
      },
      whyNot: obstacles[before],
      code: before === 'mounted' ? 'nothing-to-mend' : undefined,
      interruptsNothing: before === 'empty',
      minimum: before === 'used' ? hiding : undefined,
      run: async ({ stopped: signal }) => ({
        outcome: guest
          .run({ script: MOUNT, args: [path], timeoutMs: seconds(45), signal })
          // The error text comes from the guest, and would reach alerts and models.
          .then((done) => outcomeOf({ ...done, stderr: '' })),
      }),
      resume: async () => ({ result: 'ok' }),
      readBack: (_since, retry) =>
        readUntilExpected({ clock: context.clock, label, retry, everyMs: 1000 }, async () => {
          const now = await readState(guest, path)
          return { asExpected: now === 'mounted', text: describe(now), data: { vmid, path } }
        }),
    }
  },
})
