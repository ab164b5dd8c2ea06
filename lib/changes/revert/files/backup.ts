/** Reads one file of a container from a backup that has passed a restore test. */
import { minutes } from '../../../base/clock.ts'
import { dateTime } from '../../../base/format.ts'
import { requireBackups } from '../../../job-steps/guard.ts'
import { LARGEST_FILE } from '../../services/scripts.ts'
import { refuse } from '../run.ts'
import type { InGuest, RevertRun } from '../types.ts'

/** Takes a volid and a path. Nothing is unpacked on the node, and the last line is the exit code of tar. */
const FROM_ARCHIVE = `# jarvis revert-from-archive
archive=$(pvesm path "$1") || exit
exec 3>&1
code=$({ { nice tar -xOf "$archive" --occurrence --no-recursion ".$2"; echo $? >&4; } | head -c ${LARGEST_FILE + 1} | base64 -w 0 >&3; } 4>&1)
printf '\\n%s\\n' "$code"`

/** Returns the name of the backup for the card. */
export const requireProvedBackup = async (
  { services, site, guest }: InGuest,
  volid: string,
): Promise<string> => {
  if (guest.ref.kind !== 'lxc')
    throw refuse('backup', 'Jarvis takes single files only from the backup of a container.')
  const test = services.tests
    .of(site.id, guest.ref.vmid)
    .find(({ backup, outcome }) => backup === volid && outcome !== 'not-run')
  if (test?.outcome !== 'passed')
    throw refuse('backup', `${volid} has not passed a restore test of ${guest.label}.`)
  await requireBackups(site, guest.ref, [volid])
  return test.backupAt ? `the backup of ${dateTime(test.backupAt, services.timeZone)}` : volid
}

const download = async (
  { site, guest, step }: RevertRun,
  volid: string,
  path: string,
): Promise<Buffer> => {
  const at = { node: guest.ref.node, volid, path: btoa(`/root.pxar.didx${path}`) }
  let content = Buffer.alloc(0)
  for await (const chunk of await site.proxmox.files.download(at, step.signal)) {
    content = Buffer.concat([content, chunk])
    if (content.length > LARGEST_FILE) break
  }
  return content
}

const extract = async (
  { site, guest, step }: RevertRun,
  volid: string,
  path: string,
): Promise<Buffer> => {
  const words = ['sh', '-c', FROM_ARCHIVE, 'sh', volid, path]
  const options = { timeoutMs: minutes(30), maxBytes: 2 * LARGEST_FILE, signal: step.signal }
  const ran = await site.ssh?.exec(guest.ref.node, words, options)
  return Buffer.from(/^(\S*)\n0\n$/.exec(ran?.stdout ?? '')?.[1] ?? '', 'base64')
}

/** A link comes out of an archive empty, and a folder comes from a backup server as a zip file, so only text counts. */
export const readFromBackup = async (
  run: RevertRun,
  volid: string,
  path: string,
): Promise<Buffer> => {
  run.step.report(`reads ${path} from the backup`)
  const content = await (volid.includes(':backup/ct/') ? download : extract)(run, volid, path)
  if (content.length > 0 && content.length <= LARGEST_FILE && !content.includes(0)) return content
  throw refuse(
    'backup',
    `Jarvis could not read ${path} from ${volid} as a text file of at most 256 KiB.`,
  )
}
