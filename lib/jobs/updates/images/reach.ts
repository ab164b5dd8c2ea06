/** Which services `docker compose up` is given for some new images. Compose decides what it does to each. Pure. */
import type { ComposeConfig } from './projects.ts'
import { folderOf, isKept, parentsOf, whyNotAsFiled, whyReplaced } from './proof.ts'
import { isSameTag } from './registry.ts'
import type { DockerContainer } from './types.ts'

const COMPLETED = 'service_completed_successfully'

export const containersOf = ({ members }: ComposeConfig, name: string): DockerContainer[] =>
  members.filter(({ service }) => service === name)

const runs = (project: ComposeConfig, name: string): boolean => {
  const containers = containersOf(project, name)
  return containers.length > 0 && containers.every((one) => one.runs)
}

const dependenciesOf = ({ services }: ComposeConfig, name: string): string[] =>
  Object.keys(services[name]?.depends_on ?? {}).filter((other) => services[other])

const dependantsOf = ({ services }: ComposeConfig, name: string): string[] =>
  Object.keys(services).filter((other) => services[other]!.depends_on[name])

const waitsFor = (
  { services }: ComposeConfig,
  name: string,
  other: string,
  until: string,
): boolean => services[name]?.depends_on[other]?.condition === until

/** A service that does its work and ends, such as a migration, and that the owner's `up` would run again. */
export const isOneShot = (project: ComposeConfig, name: string): boolean => {
  const [service, dependants] = [project.services[name], dependantsOf(project, name)]
  const containers = containersOf(project, name)
  const inUse = dependants.filter((other) => isInUse(project, other))
  if (inUse.some((other) => waitsFor(project, other, name, COMPLETED))) return true
  if (!service || containers.length === 0 || !containers.every((one) => one.hasFinished))
    return false
  if (dependants.length > 0) return inUse.length > 0
  // A profile of its own marks a task that is run by hand, such as a restore.
  const active = project.members
    .filter((one) => one.runs)
    .map((one) => project.services[one.service]?.profiles ?? [])
    .filter((profiles) => profiles.length === 1)
    .flat()
  return (
    (service.profiles.length === 0 || service.profiles.some((one) => active.includes(one))) &&
    dependenciesOf(project, name).every((other) => !isStopped(project, other))
  )
}

const isStopped = (project: ComposeConfig, name: string): boolean =>
  containersOf(project, name).some((one) => !one.runs && !one.hasFinished)

export const isInUse = (project: ComposeConfig, name: string): boolean =>
  runs(project, name) || isOneShot(project, name)

/** Those that Compose restarts or recreates with the service, and those whose data it migrates. */
const followersOf = (project: ComposeConfig, name: string): string[] =>
  dependantsOf(project, name).filter((other) => {
    const service = project.services[other]!
    const isTied = service.depends_on[name]!.restart || parentsOf(service).includes(name)
    return isInUse(project, other) && (isTied || isOneShot(project, name))
  })

export type ProjectUpdate = {
  project: ComposeConfig
  /** Its containers that are to get a new image. */
  chosen: DockerContainer[]
  /** All containers of the guest, and those whose tag moves. */
  all: readonly DockerContainer[]
  outdated: readonly DockerContainer[]
  /** These must stay up, so that Jarvis can be reached. */
  needed: readonly DockerContainer[]
}

const whyNotRunAgain = ({ project, all }: ProjectUpdate, name: string): string | undefined => {
  const { members, services, editedAt } = project
  const containers = containersOf(project, name)
  const remedy = `run docker compose up -d in ${folderOf(project)}.`
  if (containers.some((one) => one.runs))
    return `The one-shot service ${name} is still running. Try again when it has ended.`
  if (containers.some(({ exitCode }) => exitCode !== 0))
    return `The one-shot service ${name} did not succeed last time. Read its log, and ${remedy}`
  const stopped = dependenciesOf(project, name).find((other) => !isInUse(project, other))
  if (stopped) return `The one-shot service ${name} needs ${stopped}, which does not run. Start it.`
  if (containers.length > 0) return undefined
  // `docker system prune` removes such containers.
  const isKnown =
    !all.some((one) => one.project === members[0].project && one.service === name) &&
    members.some((one) => isSameTag(one.image, services[name]!.image) && editedAt <= one.createdAt)
  return isKnown
    ? undefined
    : `The one-shot service ${name} has no container to compare with its files. Check them, and ${remedy}`
}

const whyNotTouched = (change: ProjectUpdate, one: DockerContainer): string | undefined => {
  const { project, chosen, all, outdated, needed } = change
  if (needed.includes(one))
    return `Compose would also restart ${one.name}, which may be needed to reach Jarvis. Update them in a terminal.`
  const notAsFiled = whyNotAsFiled(project, one)
  if (notAsFiled) return notAsFiled
  const isChosen = chosen.includes(one)
  if (!isChosen && (one.hasTagMoved || outdated.includes(one)))
    return `Compose would also give ${one.name} another image, which is not part of this update. Update them together with docker compose in ${folderOf(project)}.`
  const isAwaited = dependantsOf(project, one.service).some(
    (other) => isInUse(project, other) && waitsFor(project, other, one.service, 'service_healthy'),
  )
  if (one.isUnhealthy && isAwaited)
    return `${one.name} is unhealthy, so Compose would not start what depends on it. Repair it first.`
  if (!isChosen && isKept(project, one) && parentsOf(project.services[one.service]!).length === 0)
    return undefined
  if (one.skipLabel)
    return `Compose would also recreate ${one.name}, which has the label ${one.skipLabel}. Remove the label, or update the project yourself.`
  const follows = (other: DockerContainer): boolean =>
    project.members.includes(other) &&
    runs(project, other.service) &&
    project.services[other.service]?.network_mode === `service:${one.service}`
  const stuck = all.find(
    (other) => other.runs && [one.id, one.name].includes(other.networkOf ?? '') && !follows(other),
  )
  return (
    stuck &&
    `${stuck.name} would lose the network that it shares with ${one.name}. Put both into one project with network_mode: service:${one.service}, or update them yourself.`
  )
}

const whyNotNamed = (change: ProjectUpdate, name: string): string | undefined =>
  (isOneShot(change.project, name) ? whyNotRunAgain(change, name) : undefined) ??
  containersOf(change.project, name)
    .map((one) => whyNotTouched(change, one))
    .find(Boolean)

/** A service with the new image and without a container may be a migration that nothing waits for. */
const whyIncomplete = ({ project, chosen, all }: ProjectUpdate): string | undefined => {
  const [missing] =
    Object.entries(project.services).find(
      ([name, { image, scale }]) =>
        scale !== 0 &&
        chosen.some((one) => isSameTag(one.image, image)) &&
        !all.some((one) => one.project === chosen[0]!.project && one.service === name) &&
        !isOneShot(project, name),
    ) ?? []
  return (
    missing &&
    `The service ${missing} has no container, and may be a migration for the new image. Run docker compose up -d in ${folderOf(project)}, or give the service a profile.`
  )
}

/** All are names of services. `followers`: they run, and may restart because another one does. */
export type AffectedServices = { services: string[]; oneShots: string[]; followers: string[] }

/** Or sentences that say why the project must be left alone. Half a project is never updated for such a reason. */
export const reachOf = (change: ProjectUpdate): AffectedServices | string => {
  const { project, chosen } = change
  const [services, followers] = [new Set<string>(), new Set<string>()]
  const add = (name: string): void => {
    if (services.has(name)) return
    services.add(name)
    for (const other of followersOf(project, name)) {
      if (runs(project, name) && runs(project, other)) followers.add(other)
      add(other)
    }
    // A dependency that is stopped, or that runs and must not change, is simply not named.
    for (const other of dependenciesOf(project, name))
      if (isOneShot(project, other) || (runs(project, other) && !whyNotNamed(change, other)))
        add(other)
  }
  for (const { service } of chosen) add(service)
  const names = [...services].sort()
  const oneShots = names.filter((name) => isOneShot(project, name))
  return (
    names.map((name) => whyNotNamed(change, name)).find(Boolean) ??
    whyReplaced(project) ??
    whyIncomplete(change) ?? { services: names, oneShots, followers: [...followers].sort() }
  )
}
