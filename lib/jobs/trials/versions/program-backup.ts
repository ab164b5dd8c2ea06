/** Without a kept copy, Jarvis starts a backup without a network, packs a program or some of its files there, and brings them into the guest. */
import { hours } from '../../../base/clock.ts'
import type { WorkingVersion } from '../../../cluster/changes/working-version.ts'
import { guestScript, hasEnded, nodeMachine, runOn } from '../../../cluster/machine.ts'
import { enterContainer } from '../../../cluster/proxmox/enter-guest.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import { programKeeper } from '../../versions/program/keeper.ts'
import { bootCopy, planCopy } from '../files/backup.ts'
import { PRELUDE, refuse, requireGuest, runScript } from '../run.ts'
import type { TrialRequest, TrialRun } from '../types.ts'

/** `at` is in ms, and `args` are for the keeper. */
export type ProgramBackup = { volid: string; at: number; args: readonly string[] }

const PARCEL = '/var/tmp/jarvis-program'
/** A guest agent takes about this much at once. */
const CHUNK_KIB = 256

/** `functions` has `keep`, which fills the present folder, and fails if the backup lacks what its arguments ask for. */
const keepInCopy = (functions: string): string =>
  guestScript(
    'program-from-copy',
    `${PRELUDE}
${functions}
rm -rf ${PARCEL} && mkdir ${PARCEL} && cd ${PARCEL} && keep "$@" || exit
find . -type f -exec stat -c 'file %n %s' {} + | sed 's, [.]/, ,'
echo end`,
  )

/** Takes a file of the parcel and the number of a chunk. */
const READ_CHUNK = guestScript(
  'program-read-chunk',
  `dd if="${PARCEL}/$1" bs=${CHUNK_KIB}k skip="$2" count=1 status=none | base64 -w 0 && printf '\\nend\\n'`,
)
const WRITE_CHUNK = guestScript('program-write-chunk', 'base64 -d >>"$1" && echo end')

/** Takes the folder, and the KiB of the parcel. */
const MAKE_ROOM = guestScript(
  'program-make-room',
  `${PRELUDE}
umask 077
rm -rf "$1" && mkdir -p "$1" && [ "$(df -Pk "$1" | awk 'NR == 2 { print $4 }')" -gt $(($2 * 2)) ] || refuse no-room "$1"
echo end`,
)

/** Takes the commands that enter the copy and the guest, and the folder. */
const PIPE = `# jarvis program-pipe
$1 tar -C ${PARCEL} -c . | $2 tar -C "$3" -x && echo end`

export const FETCHED = 'program-from-backup'
export const locateFetched = ({ folder }: TrialRun): string => `${folder}/${FETCHED}`

/** Returns the newest backup from the time of this version. `updatedAt` is in ms. */
export const findProgramBackup = async (
  request: TrialRequest,
  { subject, args, seenAt, installedAt = seenAt }: WorkingVersion,
  updatedAt: number,
): Promise<ProgramBackup> => {
  const backup = (await request.findBackups()).find(({ volid, at }) =>
    request.backup ? volid === request.backup : at > installedAt && at < updatedAt,
  )
  if (!backup)
    throw refuse(
      'no-copy',
      `Jarvis has no copy of the former ${subject}, and no backup has that version.`,
    )
  await planCopy(request, backup.volid)
  return { volid: backup.volid, at: backup.at, args }
}

const copyInChunks = async (
  run: TrialRun,
  copy: GuestRef,
  name: string,
  bytes: number,
): Promise<void> => {
  const inCopy = { ...run, guest: { label: 'the copy', ref: copy } }
  for (let chunk = 0; chunk * CHUNK_KIB * 1024 <= bytes; chunk++) {
    const [encoded] = (await runScript(inCopy, READ_CHUNK, [name, `${chunk}`])).split('\n')
    await runScript(run, WRITE_CHUNK, [`${locateFetched(run)}/${name}`], `${encoded}\n`)
  }
}

export const fetchProgram = async (
  run: TrialRun,
  { volid, args }: ProgramBackup,
  functions = programKeeper.functions,
): Promise<void> => {
  const { site, step } = run
  const guest = requireGuest(run)
  step.report('takes the program from the backup')
  const copy = await bootCopy(run, volid)
  const limits = { timeoutMs: hours(1), signal: step.signal }
  const { stdout } = await runOn(site.ssh, copy, { script: keepInCopy(functions), args, ...limits })
  if (!hasEnded(stdout))
    throw refuse(
      'backup',
      `${volid} has another version, or its disk has no room to pack the program.`,
    )
  const files = [...stdout.matchAll(/^file (\.?[a-z][a-z.-]*) (\d+)$/gm)]
  const bytes = files.reduce((sum, [, , size]) => sum + Number(size), 0)
  await runScript(run, MAKE_ROOM, [locateFetched(run), `${Math.ceil(bytes / 1024)}`])
  if (copy.kind === 'lxc') {
    const enter = [copy, guest.ref].map(({ vmid }) => enterContainer(vmid).join(' '))
    const call = { script: PIPE, args: [...enter, locateFetched(run)], ...limits }
    if (!hasEnded((await runOn(site.ssh, nodeMachine(copy.node), call)).stdout))
      throw refuse('backup', `The program could not be copied into ${guest.label}.`)
  } else for (const [, name, size] of files) await copyInChunks(run, copy, name!, Number(size))
}
