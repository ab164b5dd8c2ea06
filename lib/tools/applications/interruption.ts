/** Says why the units and containers of an application must not be stopped. */

import { seconds } from '../../base/clock.ts'
import { nameOf } from '../../base/sanitize.ts'
import type { ServiceOwner } from '../../cluster/inside/types.ts'
import { guestScript, type Machine, machineKey } from '../../cluster/machine.ts'
import type { JobSite } from '../../jobs/steps/types.ts'
import { isJarvis } from '../../jobs/updates/images/own-guest.ts'
import type { ReachedMachine } from '../inside/reach.ts'

/** Prints the containers that Docker deletes when they stop. */
const LIST_SHORT_LIVED = guestScript(
  'short-lived-containers',
  `for name; do [ "$(docker container inspect --format '{{.HostConfig.AutoRemove}}' "$name")" != true ] || echo "$name"; done`,
)

const holdsJarvis = (site: JobSite, ref: Machine, services: readonly ServiceOwner[]): boolean => {
  const surveyed = site.changes.surveyOf(machineKey(ref))?.services ?? []
  return (
    site.runsIn(machineKey(ref)) &&
    services.some(({ name }) => {
      const { image, traits } = surveyed.find((one) => one.name === name) ?? {}
      return isJarvis({ id: '', name, project: traits?.project ?? '', image: image?.tag ?? '' })
    })
  )
}

/** `name` is what the sentence calls the services. */
export const whyNotStopped = async (
  site: JobSite,
  machine: ReachedMachine,
  name: string,
  services: readonly ServiceOwner[],
): Promise<string | undefined> => {
  if (holdsJarvis(site, machine.ref, services))
    return `${name} includes Jarvis itself, which could not start again. Stop it in a terminal.`
  const args = services.filter(({ kind }) => kind === 'container').map((one) => one.name)
  const { stdout } = await machine.run({ script: LIST_SHORT_LIVED, args, timeoutMs: seconds(15) })
  const shortLived = args.find((one) => stdout.split('\n').includes(one))
  return shortLived && `Docker would delete ${nameOf(shortLived)}, because it runs with --rm.`
}
