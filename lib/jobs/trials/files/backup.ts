/** Reads one file of a guest from a backup that has passed a restore test. */

import { minutes } from '../../../base/clock.ts'
import { dateTime } from '../../../base/format.ts'
import { LARGEST_FILE } from '../../../cluster/changes/services/scripts.ts'
import { guestScript, nodeMachine, runOn } from '../../../cluster/machine.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import { makeCopy, requireCopy, startCopy } from '../../backups/copies/copies.ts'
import { tryOut } from '../../backups/copies/try-out.ts'
import type { RestorePlan } from '../../backups/plan.ts'
import { isolate } from '../../backups/restore.ts'
import { planTest } from '../../backups/test-job.ts'
import { listBackups, requireBackups } from '../../steps/guard.ts'
import { once } from '../../steps/step.ts'
import { refuse, requireGuest } from '../run.ts'
import type { InGuest, TrialRun } from '../types.ts'

/** Takes a volid and a path. Nothing is unpacked on the node, and the last line is the exit code of tar. */
const FROM_ARCHIVE = `# jarvis revert-from-archive
archive=$(pvesm path "$1") || exit
exec 3>&1
code=$({ { nice tar -xOf "$archive" --occurrence --no-recursion ".$2"; echo $? >&4; } | head -c ${LARGEST_FILE + 1} | base64 -w 0 >&3; } 4>&1)
printf '\\n%s\\n' "$code"`

const FROM_COPY = guestScript(
  'revert-from-copy',
  `[ -L "$1" ] || [ ! -f "$1" ] || head -c ${LARGEST_FILE + 1} "$1" | base64 -w 0
printf '\\nend\\n'`,
)

/** Throws `conflict` if the node has no room or memory for the copy of a VM. */
export const planCopy = async (
  run: Pick<InGuest, 'site' | 'guest'>,
  volid: string,
): Promise<RestorePlan> => {
  const { site } = run
  const guest = requireGuest(run)
  const rows = await listBackups(site, guest.ref, volid.split(':')[0]!)
  const { ctime = 0, size = 0 } = rows.find((row) => row.volid === volid) ?? {}
  const place = { original: guest.ref, node: guest.ref.node, skip: [] }
  return planTest(site, place, { volid, at: ctime * 1000, size })
}

/** Returns the source of the file in the words of the card. */
export const requireProvedBackup = async (run: InGuest, volid: string): Promise<string> => {
  const { services, site } = run
  const guest = requireGuest(run)
  const test = services.tests
    .of(site.id, guest.ref.vmid)
    .find(({ backup, outcome }) => backup === volid && outcome !== 'not-run')
  if (test?.outcome !== 'passed')
    throw refuse('backup', `${volid} has not passed a restore test of ${guest.label}.`)
  await requireBackups(site, guest.ref, [volid])
  const name = test.backupAt ? `the backup of ${dateTime(test.backupAt, services.timeZone)}` : volid
  if (guest.ref.kind === 'lxc') return name
  if (test.proof === 'start')
    throw refuse(
      'backup',
      `No guest agent answered in the test of ${name}, so Jarvis cannot read a file from it.`,
    )
  await planCopy({ site, guest }, volid)
  return `a temporary VM that it starts without a network from ${name}`
}

const download = async (run: TrialRun, volid: string, path: string): Promise<Buffer> => {
  const { site, step } = run
  const guest = requireGuest(run)
  const encoded = Buffer.from(`/root.pxar.didx${path}`).toString('base64')
  const at = { node: guest.ref.node, volid, path: encoded }
  let content = Buffer.alloc(0)
  for await (const chunk of await site.proxmox.files.download(at, step.signal)) {
    content = Buffer.concat([content, chunk])
    if (content.length > LARGEST_FILE) break
  }
  return content
}

const extract = async (run: TrialRun, volid: string, path: string): Promise<Buffer> => {
  const { site, step } = run
  const guest = requireGuest(run)
  const limits = { timeoutMs: minutes(30), maxBytes: 2 * LARGEST_FILE, signal: step.signal }
  const call = { script: FROM_ARCHIVE, args: [volid, path], ...limits }
  const ran = site.ssh && (await runOn(site.ssh, nodeMachine(guest.ref.node), call))
  return Buffer.from(/^(\S*)\n0\n$/.exec(ran?.stdout ?? '')?.[1] ?? '', 'base64')
}

/** The node never mounts the disk of a VM. One copy serves all files, and lib/jobs/backups/leftovers.ts deletes it when the job ends. */
export const bootCopy = async (run: TrialRun, volid: string): Promise<GuestRef> => {
  const { services, site, step } = run
  const plan = await once(step, 'plan of the copy', () => planCopy(run, volid))
  await once(step, 'copy has booted', async () => {
    const copy = await makeCopy(services, site, step, plan)
    await isolate(site, copy)
    await startCopy(site, step, copy)
    return tryOut(site, step, copy, [])
  })
  return requireCopy(services, step.job)
}

const readInCopy = async (run: TrialRun, volid: string, path: string): Promise<Buffer> => {
  const { site, step } = run
  const copy = await bootCopy(run, volid)
  const call = {
    script: FROM_COPY,
    args: [path],
    timeoutMs: minutes(2),
    maxBytes: 2 * LARGEST_FILE,
    signal: step.signal,
  }
  const ran = site.ssh && (await runOn(site.ssh, copy, call))
  return Buffer.from(/^(\S*)\nend\n$/.exec(ran?.stdout ?? '')?.[1] ?? '', 'base64')
}

/** A link comes out of an archive empty, and a folder comes from a backup server as a zip file, so only text counts. */
export const readFromBackup = async (
  run: TrialRun,
  volid: string,
  path: string,
): Promise<Buffer> => {
  run.step.report(`reads ${path} from the backup`)
  const readInArchive = volid.includes(':backup/ct/') ? download : extract
  const content = await (run.guest.ref.kind === 'lxc' ? readInArchive : readInCopy)(
    run,
    volid,
    path,
  )
  if (content.length > 0 && content.length <= LARGEST_FILE && !content.includes(0)) return content
  throw refuse(
    'backup',
    `Jarvis could not read ${path} from ${volid} as a text file of at most 256 KiB.`,
  )
}
