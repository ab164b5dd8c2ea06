/** Of a container's configuration, only the raw lines go back, because its disks and snapshots may have changed since. */
import { createHash } from 'node:crypto'
import { restoreRawLines } from '../../../cluster/changes/node-files.ts'
import type { FileVersion } from '../../../cluster/changes/types.ts'
import { readText } from '../edits/read.ts'
import { refuse, refuseFor } from '../run.ts'
import type { FileWrite, InGuest } from '../types.ts'

export const narrowToRawLines = async (
  at: InGuest,
  { path, from, to }: FileWrite,
): Promise<FileVersion> => {
  const { copies } = at.site.changes
  const { content, version } = await readText(at, path, 'whole')
  const former = copies.read(to?.id)
  if (!former) throw refuse('no-copy', `Jarvis has no copy of the former ${path}.`)
  if (version.id !== from?.id) throw refuseFor('changed', path)
  if (/^lock:/m.test(content))
    throw refuse('state', 'The container is locked. Wait until its task has ended.')
  const wanted = Buffer.from(restoreRawLines(content, former.toString()))
  const id = copies.identify(createHash('sha256').update(wanted).digest('hex'))
  copies.keep(version.id!, Buffer.from(content))
  copies.keep(id, wanted)
  return { ...version, id }
}
