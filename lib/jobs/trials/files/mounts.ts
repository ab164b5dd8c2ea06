/** The kind that makes a guest use its reverted fstab, before any service starts. */
import { toAppError } from '../../../base/errors.ts'
import { someOf } from '../../../base/format.ts'
import { harmless } from '../../../base/sanitize.ts'
import {
  describeMount,
  FSTAB,
  hasOtherSource,
  listMountPoints,
} from '../../../cluster/changes/fstab.ts'
import { missingMountsOf } from '../../../cluster/inside/faults.ts'
import { guestScript, machineKey } from '../../../cluster/machine.ts'
import { memoryOf, recall } from '../../steps/step.ts'
import { PRELUDE, runScript } from '../run.ts'
import {
  CHANGE,
  type FileWrite,
  type InGuest,
  type PlannedTrialPart,
  type TrialKind,
} from '../types.ts'

/**
 * Takes the folder of the job and mount points. systemd keeps the units that it has made of the former fstab until it is
 * reloaded. If one mount fails, those that the job has made are taken away again, because their lines will leave fstab.
 */
export const USE_FSTAB = guestScript(
  'revert-mounts',
  `${PRELUDE}
folder=$1; shift
is_mounted() { grep -qF " $(readlink -f "$1") " /proc/mounts; }
give_up() {
  busy=$(sort -ru "$folder/mounted" | while IFS= read -r own; do
    ! is_mounted "$own" || timeout 25 umount "$own" </dev/null >/dev/null || echo "$own"
  done | head -n 1)
  [ -z "$busy" ] || refuse mount-busy "$busy"
  refuse "$@"
}
systemctl daemon-reload || :
for path; do
  if is_mounted "$path"; then continue; fi
  [ -z "$(find "$path/" -xdev -type f | head -n 1)" ] || give_up mount-hides "$path"
  echo "$path" >>"$folder/mounted" || give_up no-room "$folder"
  timeout 25 mount "$path" </dev/null >/dev/null || give_up mount-gone "$path"
done
echo end`,
)

const STAYS_MOUNTED = 'stays mounted'

const readVersions = ({ site }: InGuest, { from, to }: FileWrite): (Buffer | undefined)[] =>
  [from, to].map((one) => (one ? site.changes.copies.read(one.id) : Buffer.alloc(0)))

/** The owner may have moved the data. A mount that is in place now gets its former source at the next boot. */
export const warnOfFormerSources = (at: InGuest, write: FileWrite): string[] => {
  if (write.path !== FSTAB) return []
  const [present, wanted] = readVersions(at, write)
  if (!present || !wanted)
    return ['If a mount has got another source since then, the former one may hold older data.']
  const moved = listMountPoints(wanted).filter((path) => hasOtherSource(wanted, present, path))
  if (moved.length === 0) return []
  return [
    `This changes what is mounted at ${harmless(someOf(moved), 200)}. The former source may hold older data.`,
  ]
}

/** Adds a part if the revert changes the line of a missing mount. It has no `takesBack`, so that revert waits for a click. */
export const planMounts = (at: InGuest, parts: readonly PlannedTrialPart[]): PlannedTrialPart[] => {
  const { site, guest } = at
  const inside = site.insideOf(machineKey(guest.ref))
  const write = parts
    .flatMap(({ kind, part }) => (kind === 'files' ? (part as FileWrite[]) : []))
    .find(({ path }) => path === FSTAB)
  if (guest.ref.kind === 'node' || !inside || !write) return []
  const [present, wanted] = readVersions(at, write)
  if (!present || !wanted) return []
  const changed = missingMountsOf(inside, guest.ref.kind).filter(
    (path) => describeMount(present, path) !== describeMount(wanted, path),
  )
  if (changed.length === 0) return []
  const listed = changed.filter((path) => describeMount(wanted, path) !== '')
  const dropped = changed.filter((path) => !listed.includes(path))
  const name = (paths: string[]): string => harmless(someOf(paths), 200)
  return [
    {
      kind: 'mounts',
      part: listed,
      title: '',
      summary: listed.length > 0 ? `It mounts ${name(listed)} as before the edit.` : '',
      calls: ['systemctl daemon-reload', ...listed.map((path) => `mount ${harmless(path)}`)],
      starts: [],
      warnings:
        dropped.length > 0
          ? [`Nothing is mounted at ${name(dropped)} then, so files there land on the disk below.`]
          : [],
    },
  ]
}

/** It mounts as a part of the change, because no service is started after a change that has failed. */
export const mountsKind: TrialKind<string[]> = {
  async change(run, paths) {
    await runScript(run, USE_FSTAB, [run.folder, ...paths]).catch((thrown) => {
      if (toAppError(thrown).details?.rule === 'mount-busy')
        memoryOf(run.step, STAYS_MOUNTED).set(true)
      throw thrown
    })
  },
  whyStays: ({ step }, paths) =>
    paths.length > 0 && (!recall(step, CHANGE, 'fault') || recall(step, CHANGE, STAYS_MOUNTED))
      ? 'Jarvis leaves the former line in fstab, because it is mounted now and a service may write there.'
      : undefined,
  undo: async () => undefined,
  async startAgain(run) {
    await runScript(run, USE_FSTAB, [run.folder])
  },
}
