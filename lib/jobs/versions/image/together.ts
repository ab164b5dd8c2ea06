/** Finds the other containers of an application that got their images in the same update. Pure. */

import { minutes } from '../../../base/clock.ts'
import type { Application } from '../../../cluster/applications/types.ts'
import type { Change, ImageChange } from '../../../cluster/changes/types.ts'

/** An updater pulls and starts one container after the other. */
const ONE_UPDATE_MS = minutes(10)

const listImages = (change: Change): ImageChange[] => (change.kind === 'image' ? change.items : [])

/** `all` has the changes of the machine. Of several changes of one container, the nearest in time comes first. */
export const listUpdatedTogether = (
  chosen: readonly Change[],
  all: readonly Change[],
  applications: readonly Pick<Application, 'services'>[],
): ImageChange[] => {
  const updates = chosen.filter(({ kind }) => kind === 'image')
  const names = updates.flatMap(listImages).map(({ name }) => name)
  const others = applications
    .map(({ services }) => services.map(({ name }) => name))
    .filter((members) => members.some((name) => names.includes(name)))
    .flat()
    .filter((name) => !names.includes(name))
  const measureGap = ({ latest }: Change): number =>
    Math.min(...updates.map((update) => Math.abs(update.latest - latest)))
  return all
    .filter((change) => measureGap(change) < ONE_UPDATE_MS)
    .sort((a, b) => measureGap(a) - measureGap(b))
    .flatMap(listImages)
    .filter(({ name }) => others.includes(name))
}
