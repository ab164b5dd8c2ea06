/** The applications on `/updates` that have an updater of their own. */
import type { UpdatableApplication } from '../../lib/jobs/updates/application/look.ts'
import { shown } from '../components/safe-text.ts'

export type GuestApplication = {
  vmid: number
  name: string
  isVital: boolean
  application?: UpdatableApplication | undefined
}

const stateOf = ({ version, latest, fault, obstacle }: UpdatableApplication): string => {
  const has = version ? `has version ${version}` : 'has an unknown version'
  if (obstacle && !(latest && latest === version)) return `${has}. ${obstacle}`
  if (!latest)
    return `${has}. ${fault ?? 'Only its updater can tell whether there is a newer one.'}`
  return latest === version
    ? `${has}, and is up to date.`
    : `${has}, and its updater installs ${latest}.`
}

export const applicationLines = (guests: readonly GuestApplication[]): string[] =>
  guests.flatMap(({ vmid, name, application }) =>
    application ? `${application.name} in ${vmid} ${shown(name, '')} ${stateOf(application)}` : [],
  )

export const applicationJson = (application: UpdatableApplication | undefined) => {
  if (!application) return null
  const { name, url, version = null, latest = null, fault = null, obstacle = null } = application
  return { name, updater: url, version, latest, error: fault, obstacle }
}
