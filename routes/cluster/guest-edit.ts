/** `POST /guests/:vmid/edit`: the form for cores, memory, disk size, tags and start at boot. */
import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { GuestConfig } from '../../lib/cluster/proxmox/guest-decode.ts'
import { growableDisks, MiB, memoryIn } from '../../lib/cluster/proxmox/guest-sizes.ts'
import type { GuestState } from '../../lib/cluster/state/types.ts'
import { TAG } from '../../lib/tools/guests/configure.ts'
import type { GuestEdit } from '../../views/cluster/guest-edit.ts'
import { maybe, maybeWhole, maybeWholeIn } from '../http/fields.ts'
import { guestIn } from '../http/find-or-404.ts'
import { route } from '../http/route.ts'
import { actionOutcomes, answerAction, guestArgs, patienceFor } from './actions.ts'
import { actionDone } from './schemas.ts'

/** The form with the present values. */
export const editOf = (guest: GuestState, config: GuestConfig): GuestEdit => {
  const values = {
    cores: config.all.cores ?? '',
    memory: String(memoryIn(config) / MiB),
    tags: config.tags.join(', '),
    onboot: config.onboot ? 'on' : '',
  }
  return {
    vmid: guestRef(guest),
    isContainer: guest.kind === 'lxc',
    disks: growableDisks(config),
    values: { ...values, digest: config.digest, opened: String(new URLSearchParams(values)) },
  }
}

const tagsIn = (text = ''): string[] => text.split(/[\s,;]+/).filter(Boolean)

const body = () =>
  z.strictObject({
    cores: maybeWhole(1, 8192),
    memory: maybeWholeIn('MiB', 16, 2 ** 24),
    disk: maybe(20).meta({ description: 'Such as rootfs or scsi0' }),
    size: maybeWholeIn('GiB', 1, 2 ** 20),
    tags: maybe(2000).refine(
      (text) => tagsIn(text).every((tag) => TAG.test(tag)),
      'a tag has up to 64 letters, digits and _ + . - and begins with a letter or digit',
    ),
    onboot: z.enum(['on', 'off']).optional(),
    digest: maybe(40),
    opened: maybe(8000).meta({ description: 'From the form: the values that it was opened with' }),
  })

/**
 * A form sends all its fields. Only those that were edited count, so that sending it again after a
 * conflict does not undo what somebody else has changed.
 */
const editedIn = ({ opened, ...now }: z.output<ReturnType<typeof body>>) => {
  const was = opened ? new URLSearchParams(opened) : undefined
  const isEdited = (name: string, value: unknown, text = String(value ?? '')) =>
    was ? was.get(name) !== text : value !== undefined
  if (was && now.memory === undefined)
    throw new AppError('invalid', 'memory: missing.', {
      details: { memory: 'missing' },
      code: 'wrong-fields',
    })
  const [tags, onboot] = [tagsIn(now.tags), now.onboot === 'on']
  return {
    ...(isEdited('cores', now.cores) && { cores: now.cores ?? null }),
    ...(isEdited('memory', now.memory) && now.memory && { memoryMiB: now.memory }),
    ...(isEdited('tags', now.tags, tags.join(', ')) && { tags }),
    ...(isEdited('onboot', now.onboot, onboot ? 'on' : '') && { onboot }),
    ...(now.size && { grow: { disk: now.disk ?? 'rootfs', toGiB: now.size } }),
    ...(now.digest && { digest: now.digest }),
  }
}

export const editGuest = route(
  {
    method: 'post',
    path: paths.guestEdit(':vmid'),
    scope: 'operate',
    summary: 'Changes cores, memory, tags or start at boot of a guest, or enlarges a disk.',
    params: { vmid: 'The number of the guest.' },
    body,
    response: actionDone,
    outcomes: actionOutcomes,
  },
  async ({ c, caller, params, body }, { cluster, tools }) => {
    const vmid = guestRef(guestIn(cluster.snapshot(), params.vmid))
    const args = { ...guestArgs(vmid), ...editedIn(body) }
    const result = await tools.call({
      tool: 'guest_configure',
      args,
      caller,
      waitMs: patienceFor(c),
    })
    return answerAction(c, result, () => '', paths.guest(vmid))
  },
)
