/** A container that Proxmox has made from an OCI image gets its updates only with a new image. */
import { AppError } from '../../base/errors.ts'
import { isOciContainer } from '../../cluster/guest-inventory.ts'
import type { GuestSettings } from '../steps/settings.ts'

/** Throws `conflict` for such a container, because new packages would leave its application old. */
export const requireSystem = (label: string, settings: GuestSettings): void => {
  if (isOciContainer(settings))
    throw new AppError(
      'conflict',
      `${label} runs an OCI image, so it needs a new image rather than new packages.`,
      {
        next: 'Save its data, and create the container again from a newer image.',
      },
    )
}
