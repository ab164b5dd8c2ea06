/**
 * Divides the units and containers of one machine among its applications. Pure.
 *
 * A Compose project is only a hint, because many owners keep all their applications in one file. So the programs
 * that are parts of one product are joined first. Then each database or web server joins the one application that it serves.
 */

import { findSpelling, squeeze } from '../checks/names.ts'
import { describeMember, type Profile, splitWords } from './profile.ts'
import type { ApplicationMember } from './types.ts'
import { TUNNELS } from './vocabulary.ts'

/** The main service comes first. */
export type ServiceGroup = Profile[]

const isSame = (a = '', b = ''): boolean => a !== '' && squeeze(a) === squeeze(b)

/** `paperless` is short for `paperless-ngx`. */
const isShortFor = (short: string, name: string): boolean =>
  isSame(short, name) || isSame(short, splitWords(name)[0])

const isUsing = (user: Profile, used: Profile): boolean =>
  user.member.uses.includes(used.member.name) ||
  (user.scope === used.scope && user.member.uses.includes(used.label))

export const isUsingGroup = (user: ServiceGroup, used: ServiceGroup): boolean =>
  user !== used && user.some((one) => used.some((other) => isUsing(one, other)))

const areLinked = (a: ServiceGroup, b: ServiceGroup): boolean =>
  isUsingGroup(a, b) || isUsingGroup(b, a)

/** Many unrelated units run in a home or in a folder such as /opt. */
const OWN_FOLDER = /^\/(?:opt|srv|var\/www|var\/lib|home\/[^/]+)\/[^/]+/

const areOneInstallation = ({ member: a }: Profile, { member: b }: Profile): boolean => {
  // Each instance of a template, such as syncthing@anna, has its own data.
  if (a.name.includes('@') && b.name.includes('@')) return false
  const [folder, other] = [a, b].map(({ traits }) => OWN_FOLDER.exec(traits?.folder ?? '')?.[0])
  return isSame(a.package, b.package) || isSame(folder, other)
}

const areOneProduct = (a: Profile, b: Profile): boolean => {
  if (a.scope !== b.scope) return false
  if (a.label === b.label || areOneInstallation(a, b)) return true
  if (a.role !== 'program' || b.role !== 'program') return false
  const [known, otherKnown] = [findSpelling(a.product), findSpelling(b.product)]
  if (known && otherKnown && known !== otherKnown) return false
  if (isSame(a.stem, b.stem)) return true
  const isInProject = a.member.traits?.project !== undefined
  const isLinked = areLinked([a], [b])
  if (!a.product && !b.product) return isInProject && (isLinked || (!a.stem && !b.stem))
  // Two containers of one image are two applications if both are named after it, as sonarr and sonarr-4k are.
  if (isSame(a.product, b.product))
    return (
      isLinked || (isInProject && [a, b].some((one) => !one.stem || IN_BACKGROUND.test(one.label)))
    )
  if (!isSame(a.maker, b.maker)) return false
  // A maker that is itself a known application publishes the parts of that application.
  if (findSpelling(a.maker!)) return true
  return isLinked || isShortFor(splitWords(a.product)[0] ?? '', b.product)
}

const IN_BACKGROUND = /worker|cron|agent|runner|sidekiq|celery|scheduler|consumer|migrat|init/

const listOwnWords = ({ label, containerStem }: Profile): string[] =>
  splitWords(`${label} ${containerStem}`.toLowerCase())

/** A project with more programs than this is its owner's collection, or a suite. */
const SMALL_PROJECT = 3

/** A suite such as Supabase or Mailcow has many images, and most of its services bear the name of their maker. */
const listSuites = (profiles: readonly Profile[]): ServiceGroup[] =>
  profiles.flatMap(({ scope, maker, member }) => {
    if (!maker || !member.traits?.project) return []
    const project = profiles.filter((one) => one.scope === scope)
    const named = project.filter((one) => listOwnWords(one).includes(maker))
    const images = new Set(named.map(({ product }) => product))
    return images.size > SMALL_PROJECT && named.length > project.length / 2 ? [named] : []
  })

const joinProducts = (profiles: readonly Profile[]): ServiceGroup[] => {
  const suites = listSuites(profiles)
  let groups: ServiceGroup[] = []
  for (const profile of profiles) {
    const suite = suites.find((one) => one.includes(profile))
    const kin = groups.filter((group) =>
      group.some((one) => suite?.includes(one) || areOneProduct(one, profile)),
    )
    groups = [...groups.filter((group) => !kin.includes(group)), [...kin.flat(), profile]]
  }
  return groups.map((group) => group.sort(byImportance))
}

const ROLES: readonly Profile['role'][] = ['program', 'web server', 'back end']

const byImportance = (a: Profile, b: Profile): number =>
  ROLES.indexOf(a.role) - ROLES.indexOf(b.role) ||
  Number(a.isTool) - Number(b.isTool) ||
  Number(IN_BACKGROUND.test(a.label)) - Number(IN_BACKGROUND.test(b.label)) ||
  Number(b.member.isServing) - Number(a.member.isServing) ||
  b.member.uses.length - a.member.uses.length ||
  a.label.length - b.label.length

const findOnly = (groups: readonly ServiceGroup[]): ServiceGroup | undefined =>
  groups.length === 1 ? groups[0] : undefined

const isNamedAfter = ([helper]: ServiceGroup, group: ServiceGroup): boolean =>
  group
    .flatMap(({ stem, containerStem, product }) => [stem, containerStem, product])
    .some((name) => isShortFor(helper!.stem, name) || isShortFor(helper!.containerStem, name))

const areOnOneNetwork = ([helper]: ServiceGroup, group: ServiceGroup): boolean =>
  group.some(({ member }) =>
    member.traits?.networks?.some((name) => helper!.member.traits?.networks?.includes(name)),
  )

const listBeside = ([one]: ServiceGroup, groups: readonly ServiceGroup[]): ServiceGroup[] =>
  groups.filter(([other]) => other !== one && other!.scope === one!.scope)

const findUserOfBackEnd = (
  backEnd: ServiceGroup,
  applications: readonly ServiceGroup[],
): ServiceGroup | undefined => {
  const { member } = backEnd[0]!
  if (member.hasRemoteClients) return undefined
  const beside = listBeside(backEnd, applications)
  const users = applications.filter((one) => isUsingGroup(one, backEnd))
  const named = beside.filter((one) => isNamedAfter(backEnd, one))
  // People open InfluxDB and MinIO themselves, and many programs write to them.
  if (member.isServing && /influxdb|minio/.test(backEnd[0]!.product) && beside.length > 1)
    return findOnly(named)
  // Programs often name Docker's proxy in a command or a file, so a single known user proves nothing.
  if (/socket-proxy/.test(backEnd[0]!.program) && beside.length > 1) return findOnly(named)
  if (users.length > 0) return findOnly(users)
  if (named.length > 0) return findOnly(named)
  // Only its neighbours can reach a unit that listens on loopback.
  if (member.kind === 'unit') return member.isServing ? undefined : findOnly(beside)
  if (!member.traits?.project) return undefined
  return findOnly(beside.filter((one) => areOnOneNetwork(backEnd, one)))
}

const findServedBy = (
  server: ServiceGroup,
  applications: readonly ServiceGroup[],
): ServiceGroup | undefined => {
  const { member } = server[0]!
  const beside = listBeside(server, applications)
  const named = beside.filter((one) => isNamedAfter(server, one))
  if (named.length > 0) return findOnly(named)
  const linked = beside.filter((one) => areLinked(server, one))
  if (member.kind === 'container') {
    if (!member.traits?.project) return undefined
    // Traefik finds its routes by itself, also in other projects.
    if (server[0]!.product === 'traefik') return undefined
    // A proxy for many applications often waits for only one of them.
    return findOnly(beside) ?? (beside.length <= SMALL_PROJECT ? findOnly(linked) : undefined)
  }
  const php = beside.filter(([one]) => /^php.*fpm/.test(one!.label))
  return php[0] ?? (beside.length === 1 ? findOnly(linked) : undefined)
}

/** A sidecar is a program that nobody opens, such as a worker or a backup job with an image of its own. */
const findOwnerOfSidecar = (
  sidecar: ServiceGroup,
  applications: readonly ServiceGroup[],
): ServiceGroup | undefined => {
  const { member, program, product, stem } = sidecar[0]!
  if (TUNNELS.has(program))
    return findOnly(applications.filter((one) => isUsingGroup(one, sidecar)))
  if (!member.traits?.project || findSpelling(product)) return undefined
  if (sidecar.some((one) => one.member.isServing)) return undefined
  const beside = listBeside(sidecar, applications)
  const isSmall = beside.length <= SMALL_PROJECT
  const owners = beside.filter((one) => {
    const hasItsName =
      sidecar[0]!.label.startsWith(`${one[0]!.stem}-`) || isNamedAfter(sidecar, one)
    const isUsed = isUsingGroup(one, sidecar)
    return isSmall ? isUsed || hasItsName : isUsed && hasItsName
  })
  return findOnly(owners) ?? (stem ? undefined : findOnly(beside))
}

/** A proxy keeps nothing in a database, so it owns only the back ends that it is known to use. */
const mayOwn = (main: Profile, part: Profile): boolean =>
  main.role === 'web server'
    ? part.role === 'back end' && isUsing(main, part)
    : main.role === 'program' && !main.isTool

export const groupMembers = (members: readonly ApplicationMember[]): ServiceGroup[] => {
  const sorted = members.toSorted((a, b) => (a.name < b.name ? -1 : 1))
  const addOns = sorted.filter(({ supervised }) => supervised).map((one) => [describeMember(one)])
  const groups = new Set(
    joinProducts(sorted.filter(({ supervised }) => !supervised).map(describeMember)),
  )
  const attach = (role: Profile['role'], findOwner: typeof findServedBy): void => {
    for (const group of [...groups].filter(([main]) => main!.role === role)) {
      const applications = [...groups].filter(([main]) => mayOwn(main!, group[0]!))
      const owner = findOwner(group, applications)
      if (!owner) continue
      owner.push(...group)
      groups.delete(group)
    }
  }
  attach('program', findOwnerOfSidecar)
  attach('web server', findServedBy)
  attach('back end', findUserOfBackEnd)
  return [...groups, ...addOns]
}
