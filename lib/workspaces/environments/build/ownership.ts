/**
 * Tells which containers Jarvis has made: a tag, and a line in the notes with the id of the environment.
 * Nothing without both is ever changed or deleted.
 */
import { AppError } from '../../../base/errors.ts'
import type { GuestConfig } from '../../../cluster/proxmox/guest-decode.ts'

export const OWN_TAG = 'jarvis'

/** The first line of the notes. It is part of the request that creates the container. */
export const ownLine = (name: string, id: string): string => `jarvis:env=${name}:${id}`

/** The id in the notes; undefined if Jarvis did not write them. */
export const idInNotes = ({ description }: Pick<GuestConfig, 'description'>): string | undefined =>
  /^jarvis:env=[a-z0-9-]+:([0-9a-f-]{36})$/.exec(description.split('\n', 1)[0]!.trim())?.[1]

/** Throws `conflict` if a mark is missing or belongs to another environment. */
export const requireOwn = (config: GuestConfig, id: string, vmid: number): void => {
  const missing = [
    ...(idInNotes(config) === id ? [] : ['the line of this environment in its notes']),
    ...(config.tags.includes(OWN_TAG) ? [] : [`the tag ${OWN_TAG}`]),
  ]
  if (missing.length === 0) return
  throw new AppError('conflict', `Guest ${vmid} lacks ${missing.join(' and ')}.`, {
    next: 'Jarvis leaves it alone. Delete it in Proxmox, or adopt it, or forget the environment.',
    details: { rule: 'ownership' },
  })
}
