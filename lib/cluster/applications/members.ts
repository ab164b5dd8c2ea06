/** Follows the units and containers of a machine from look to look, also while they are down. Pure. */

import { days, minutes } from '../../base/clock.ts'
import { isBelow } from '../../base/sanitize.ts'
import type { ServiceState, Survey } from '../changes/services/types.ts'
import { squeeze } from '../checks/names.ts'
import { findSupervised, isPlumbing } from '../inside/home-assistant.ts'
import type { Connection, Inside, ServiceOwner } from '../inside/types.ts'
import { judgeService } from './state.ts'
import type { ApplicationMember } from './types.ts'
import { OF_THE_SYSTEM } from './vocabulary.ts'

/** `services` and `files` are those of the last survey, and `connections` those of the last week. */
export type MemberSighting = {
  inside: Inside
  services: readonly ServiceState[]
  files: Survey['files']
  connections: readonly Connection[]
}

const MOST_MEMBERS = 200
const MOST_FILES = 10
/** A unit may start with a shell or an interpreter, which belongs to no application. */
const SHARED_PROGRAM = /^(?:\/usr)?\/s?bin\//
/** A service that is deleted and set up again within this time keeps the id of its application. */
const KEPT_MS = days(7)
/** The next regular look has had its survey within this time. */
const SURVEYED_MS = minutes(10)

const findVersion = ({
  name,
  image,
  versions,
  program,
  packageVersion,
}: ServiceState): string | undefined => {
  if (image) return image.version ?? /:(v?\d[\w.-]{0,39})(?:@|$)/.exec(image.tag)?.[1]
  const own = squeeze(name.replace(/(?:@.*)?\.service$/, ''))
  return (
    program?.version ??
    Object.entries(versions).find(([one]) => squeeze(one) === own)?.[1] ??
    packageVersion
  )
}

const listLocalServers = (name: string, { inside, connections }: MemberSighting): string[] =>
  connections
    .filter(({ client, address }) => client?.name === name && address.startsWith('127.'))
    .flatMap(({ port }) => inside.servers?.find(({ ports }) => ports.includes(port))?.name ?? [])

/** Docker gives its containers the addresses from 172.17.0.0 on. */
const isFromOtherMachine = ({ direction, address }: Connection): boolean =>
  direction === 'from' && !address.startsWith('172.')

const describe = (
  service: ServiceOwner,
  known: ApplicationMember | undefined,
  sighting: MemberSighting,
): ApplicationMember => {
  const { kind, name } = service
  const { inside, connections } = sighting
  const surveyed = sighting.services.find((one) => one.name === name)
  const state = judgeService(service, inside)
  const isMissing = state === 'missing' || (surveyed?.isUninstalled && state !== 'up')
  // A service that is down has no ports and no connections, and still belongs where it did.
  if (known && isMissing) return { ...known, missingSince: known.missingSince ?? inside.at }
  if (known && state === 'unknown') return known
  const ports = inside.ports.filter(({ owner, isLocal }) => owner?.name === name && !isLocal)
  const traits = surveyed?.traits ?? known?.traits
  const clients = connections.filter((one) => isFromOtherMachine(one) && !one.isBrief)
  const paths = Object.keys(sighting.files)
  const files = surveyed?.roots
    .filter(({ scope, path }) => scope !== 'mode' && paths.some((one) => isBelow(one, path)))
    .map(({ path }) => path)
    .filter((path) => !SHARED_PROGRAM.test(path))
  return {
    kind,
    name,
    traits,
    supervised: findSupervised(inside.supervisor, name) ?? known?.supervised,
    package: surveyed?.packages.toSorted()[0] ?? known?.package,
    uses: [...new Set([...(traits?.uses ?? []), ...listLocalServers(name, sighting)])].sort(),
    isServing: ports.length > 0 || known?.isServing === true,
    hadPolicy: known?.hadPolicy || traits?.hasPolicy,
    hasRemoteClients:
      ports.length > 0
        ? clients.some((one) => ports.some(({ port }) => port === one.port))
        : known?.hasRemoteClients,
    files: files ? [...new Set(files)].slice(0, MOST_FILES) : (known?.files ?? []),
    version: (surveyed && findVersion(surveyed)) ?? known?.version,
    missingSince: isMissing ? inside.at : undefined,
  }
}

/** Compose's project and service outlast the name of a container. Without Compose, the image does. */
export const identifyMember = ({ name, traits }: ApplicationMember): string =>
  traits?.project
    ? `${traits.project}/${traits.service}`
    : (traits?.image?.replace(/:[^/]*$/, '') ?? name)

/** A look may catch a migration or a backup while it runs, and nobody misses that afterwards. */
const isJob = ({ name, traits, isServing }: ApplicationMember, { containers }: Inside): boolean => {
  const { exitCode, end } = containers?.find((one) => one.name === name) ?? {}
  const hasFinished =
    exitCode === 0 && end?.isByHand === false && !end.isWithDocker && !end.hasPolicy
  return !isServing && (traits?.isOneOff === true || hasFinished)
}

const isForgotten = (member: ApplicationMember, inside: Inside): boolean => {
  if (member.missingSince !== undefined) return inside.at - member.missingSince > KEPT_MS
  // The list of servers drops a unit after a week, and no survey would then see that it is uninstalled.
  const isListed = inside.servers?.some(({ name }) => name === member.name)
  return member.kind === 'unit' && !isListed && judgeService(member, inside) === 'stopped'
}

export const updateMembers = (
  known: readonly ApplicationMember[],
  sighting: MemberSighting,
): ApplicationMember[] => {
  const { inside } = sighting
  const followed = known.map((one) => describe(one, one, sighting))
  // Only its survey tells whether a new container replaces one that has just gone.
  const awaitsSurvey = followed.some(
    ({ missingSince }) => missingSince && inside.at - missingSince < SURVEYED_MS,
  )
  const added = (inside.servers ?? [])
    .filter(({ name }) => !OF_THE_SYSTEM.test(name) && !known.some((one) => one.name === name))
    .map((service) => describe(service, undefined, sighting))
    .filter(({ missingSince }) => missingSince === undefined)
    .filter((one) => one.traits || (!awaitsSurvey && judgeService(one, inside) === 'up'))
  const isReplaced = (member: ApplicationMember): boolean =>
    member.missingSince !== undefined &&
    added.some((one) => !isJob(one, inside) && identifyMember(one) === identifyMember(member))
  return [...added, ...followed]
    .filter((one) => !isJob(one, inside) && !isReplaced(one) && !isForgotten(one, inside))
    .filter((one) => !isPlumbing(one, inside))
    .slice(0, MOST_MEMBERS)
}
