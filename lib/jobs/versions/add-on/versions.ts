/** Lists the versions of Home Assistant's add-ons, and says when the Supervisor should back one up. Pure. */
import { readTagVersion } from '../../../cluster/changes/services/supervised.ts'
import type { Survey } from '../../../cluster/changes/services/types.ts'
import type { InstalledVersion, WorkingVersion } from '../../../cluster/changes/working-version.ts'
import { findSlug } from '../../../cluster/inside/home-assistant.ts'
import type { Inside } from '../../../cluster/inside/types.ts'

export const ID_PREFIX = 'add-on-'

export const listAddOns = ({ services }: Survey): InstalledVersion[] =>
  services.flatMap(({ name, image }): InstalledVersion | [] => {
    const [subject, label] = [findSlug(name), readTagVersion(image?.tag)]
    if (!subject || !label || subject.startsWith('builder_')) return []
    const id = `${ID_PREFIX}${subject}-${label}`
    return { kind: 'add-on', subject, id, label, services: [name], args: [subject, label] }
  })

export const hasAddOns = (versions: readonly WorkingVersion[]): boolean =>
  versions.some(({ kind }) => kind === 'add-on')

/** A backup also holds the data, which going back resets. So it is made only when an update is near. */
export const awaitsUpdate = ({ subject, label }: WorkingVersion, { supervisor }: Inside): boolean =>
  supervisor?.applications.some(
    ({ slug, version, update }) => slug === subject && version === label && update,
  ) === true

/** The Supervisor refuses a backup beside other work, and that work may be reading one. */
export const isSupervisorTaken = ({ supervisor }: Inside): boolean =>
  supervisor !== undefined && (supervisor.isSilent || supervisor.work.length > 0)
