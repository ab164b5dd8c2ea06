/** Adds to a trial what the node's own files need, and refuses what could break the node. */
import { findArea } from '../../../cluster/changes/node-files.ts'
import { refuse } from '../run.ts'
import type { FileWrite, PlannedTrialPart, TrialRequest } from '../types.ts'
import { planGuard } from './guard.ts'
import { planReload } from './reload.ts'

const ESSENTIAL =
  /^\/etc\/(?:hostname|hosts|fstab|network\/interfaces|ssh\/sshd_config|pve\/(?:storage|jobs)\.cfg)$/

export const planNodeParts = async (
  request: TrialRequest,
  parts: readonly PlannedTrialPart[],
): Promise<PlannedTrialPart[]> => {
  const { ref, label } = request.guest
  if (ref.kind !== 'node') return []
  const writes = parts.flatMap(({ kind, part }) =>
    kind === 'files' || kind === 'edits' ? (part as FileWrite[]) : [],
  )
  for (const { path, to } of writes) {
    if (!to && ESSENTIAL.test(path))
      throw refuse('closed-file', `${label} needs ${path}, so Jarvis does not remove it.`)
    if (request.files && (findArea(path) === 'next-network' || path === '/etc/hostname'))
      throw refuse(
        'closed-file',
        `A mistake in ${path} shows only at the next boot, so Jarvis only reverts this file.`,
      )
  }
  const paths = writes.map(({ path }) => path)
  const guard = await planGuard(request, paths)
  if (guard) return [{ ...guard, kind: 'guard' }]
  const own = paths.filter(findArea)
  return own.length > 0 ? [{ ...planReload(own), kind: 'reload' }] : []
}
