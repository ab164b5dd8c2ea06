/** Takes over a container that a person made, by adding both marks of ownership. */
import { randomUUID } from 'node:crypto'
import { AppError } from '../../../base/errors.ts'
import type { Write } from '../../../cluster/proxmox/types.ts'
import { resolvedShape } from '../files/schema.ts'
import type { FoundContainer } from './find-container.ts'
import { idInNotes, OWN_TAG, ownLine } from './ownership.ts'
import type { BuildServices } from './services.ts'

export type Adoption = FoundContainer & { name: string; by: string }

/** Throws `conflict` if the name is taken. Its host key is confirmed at the next start. */
export const adoptContainer = async (
  { proxmox, store, clock, forget }: BuildServices,
  { ref, config, name, by }: Adoption,
): Promise<Write> => {
  const { vmid, node } = ref
  const id = randomUUID()
  const now = clock.now()
  const settings = { ...resolvedShape.parse({ access: { user: 'root' } }), name, parents: [] }
  const row = { id, name, settings, createdAt: now, createdBy: by, endsAt: undefined }
  if (!store.insert({ ...row, deletesAtEnd: false }))
    throw new AppError('conflict', `There is an environment ${name} already.`)
  store.change(id, { vmid, node, markedAt: now, readyAt: now })
  const lines = config.description.trimEnd().split('\n')
  const notes = idInNotes(config) === undefined ? lines : lines.slice(1)
  const write = await proxmox.guests
    .configure(ref, {
      description: [ownLine(name, id), ...notes].join('\n'),
      tags: [...new Set([OWN_TAG, ...config.tags])].join(';'),
      digest: config.digest,
    })
    .catch((thrown) => {
      forget(id)
      throw thrown
    })
  return write
}
