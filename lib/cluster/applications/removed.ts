/** Tells an application that somebody has removed from one that is only being replaced, or that Docker has lost. Pure. */
import { hours } from '../../base/clock.ts'
import type { Change } from '../changes/types.ts'
import { isMissed } from '../inside/faults.ts'
import { hasSupervisor } from '../inside/home-assistant.ts'
import type { Inside } from '../inside/types.ts'
import { findByCheck, findByService } from './find.ts'
import type { Application, ApplicationMember, DeletedContainer } from './types.ts'

const DOCKER_PACKAGE = /^(?:docker(?:-ce|\.io|-engine)?|moby-engine|containerd(?:\.io)?)(?::|$)/
/** A change of Docker may take effect only with its next restart. */
const DOCKER_CHANGE_MS = hours(1)

export const listDeletedContainers = (members: readonly ApplicationMember[]): DeletedContainer[] =>
  members.flatMap(({ kind, name, missingSince: since }) =>
    kind === 'container' && since !== undefined ? { name, since } : [],
  )

const findDeletedAt = (deleted: readonly DeletedContainer[]): number | undefined =>
  deleted.length > 0 ? Math.max(...deleted.map(({ since }) => since)) : undefined

const isGone = (members: readonly ApplicationMember[]): boolean =>
  members.length > 0 && members.every(({ missingSince }) => missingSince)

/** People remove one project at a time, while Docker loses all at once. `all` has the members of each application. */
export const isRemoved = (
  members: readonly ApplicationMember[],
  all: readonly ApplicationMember[][],
): boolean => {
  if (!isGone(members)) return false
  const at = findDeletedAt(listDeletedContainers(members))
  if (at === undefined) return true
  const projects = all
    .filter((others) => isGone(others) && findDeletedAt(listDeletedContainers(others)) === at)
    .map(([main]) => main!.traits?.project || main!.name)
  return new Set(projects).size === 1
}

const isOfDocker = ({ kind, items }: Change): boolean =>
  kind === 'files'
    ? items.some(({ path }) => path === '/etc/docker/daemon.json')
    : kind === 'packages' && items.some(({ name }) => DOCKER_PACKAGE.test(name))

/** With another data-root or storage driver, Docker no longer lists its containers. */
const mayBeLost = ({ deleted = [] }: Application, changes: readonly Change[]): boolean => {
  const deletedAt = findDeletedAt(deleted)
  if (deletedAt === undefined) return false
  return changes
    .filter(isOfDocker)
    .some(({ earliest, latest }) => earliest <= deletedAt && deletedAt - latest < DOCKER_CHANGE_MS)
}

/** An unknown container may be the same one under a new name, and Home Assistant's Supervisor deletes containers to restart them. */
const mayBeReplaced = (
  applications: readonly Application[],
  { containers = [] }: Inside,
): boolean =>
  hasSupervisor(containers) ||
  containers
    .filter((one) => one.state === 'created' || one.isLooping || isMissed(one))
    .some(({ name }) => !findByService(applications, { kind: 'container', name }))

/** Returns the ids of the applications of these checks, unless one of them may still be installed. */
export const listRemoved = (
  applications: readonly Application[],
  checks: readonly string[],
  inside: Inside,
  listChanges: () => readonly Change[],
): string[] | undefined => {
  const found = [...new Set(checks.map((check) => findByCheck(applications, check)))]
  if (!found.every((one) => one?.isRemoved) || mayBeReplaced(applications, inside)) return undefined
  if (found.some((one) => mayBeLost(one!, listChanges()))) return undefined
  return found.map((one) => one!.id)
}
