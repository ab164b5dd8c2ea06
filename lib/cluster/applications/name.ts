/** Names the applications of one machine as their owner would. Pure. */

import { findSpelling, knownAs, squeeze } from '../checks/names.ts'
import type { ServiceGroup } from './group.ts'
import { type Profile, splitWords } from './profile.ts'
import { TUNNELS } from './vocabulary.ts'

const spell = (name: string): string => findSpelling(name) ?? name

/** The folders above and below that of a site, as in /var/www/nextcloud/public. */
const NO_SITE = /^(?:var|usr|srv|opt|lib|local|share|www|html|htdocs|public|web|dist|nginx|caddy|)$/

const findOwnWord = (folder: string): string | undefined =>
  folder
    .replace(/^\/home\/[^/]+/, '')
    .split('/')
    .find((word) => !NO_SITE.test(word))

const findSite = (group: ServiceGroup): string | undefined => {
  const folders = group.flatMap(({ member }) => member.traits?.sites ?? [])
  const names = new Set(folders.flatMap((one) => findOwnWord(one) ?? []))
  return names.size === 1 ? [...names][0] : undefined
}

/** A description is free text, so it only lends its spelling: `Node-RED flows` for the unit nodered. */
const findInDescription = ({ member, product }: Profile): string | undefined => {
  const words = member.traits?.description?.split(' ') ?? []
  return words
    .map((_, index) => words.slice(0, index + 1).join(' '))
    .find((start) => squeeze(start) === squeeze(product))
}

const isWithin = (word: string | undefined, text: string | undefined): boolean =>
  Boolean(word && text && squeeze(text).includes(squeeze(word)))

const listPrograms = (group: ServiceGroup): Profile[] =>
  group
    .filter(({ role }) => role === group[0]!.role)
    .filter(({ program }, index) => index === 0 || !TUNNELS.has(program))

const findKnown = (group: ServiceGroup): string | undefined =>
  listPrograms(group)
    .map(({ product }) => findSpelling(product))
    .find(Boolean)

/** `machine` is the name of its guest, if that runs nothing else. */
const nameUnits = (group: ServiceGroup, machine: string | undefined): string => {
  const main = group[0]!
  const unit = main.label.replace(/@.*/, '')
  if (main.role === 'web server' || /^php/.test(unit)) return findSite(group) ?? machine ?? unit
  const programs = listPrograms(group)
  const installation = main.member.package ?? findOwnWord(main.member.traits?.folder ?? '')
  const areUnlike = programs.some(({ stem }) => stem !== main.stem)
  const name = findKnown(group) ?? (areUnlike ? installation : findInDescription(main))
  if (name) return name
  if (machine && (!main.stem || isWithin(machine, unit))) return machine
  return (programs.length > 1 && main.stem) || unit
}

/** Returns the account and the name of its image, without the registry and the tag. */
const readImagePath = ({ member }: Profile): string =>
  member.traits?.image?.replace(/^[^/]*\.[^/]*\/|:.*/g, '') ?? ''

/** Names several images by the word that most of them hold. */
const nameImages = (programs: readonly Profile[]): string => {
  const words = programs.flatMap(({ member, product, maker }) => [
    member.traits?.project,
    product || undefined,
    splitWords(product)[0],
    maker,
  ])
  const countImages = (word: string): number =>
    programs.filter((one) => isWithin(word, readImagePath(one))).length
  return words.flatMap((word) => word ?? []).sort((a, b) => countImages(b) - countImages(a))[0]!
}

const REMOTE_PART = /\b(?:agent|runner|client)$/

const nameContainers = (group: ServiceGroup): string => {
  const main = group[0]!
  const { program, product, stem, containerStem, label, role } = main
  if (main.member.supervised) return main.member.supervised.title
  const { project, image } = main.member.traits ?? {}
  if (role === 'web server') return findSpelling(product) ?? (stem || product || label)
  const known = findKnown(group)
  // An agent without its server, such as that of Portainer, is not the product itself.
  const [remote] = REMOTE_PART.exec(program) ?? []
  const isAlone = group.filter((one) => one.product === product).length === 1
  if (known && remote && isAlone && findSpelling(product)) return `${known} ${remote}`
  if (known) return known
  // Before its survey, only the name of a container is known.
  if (!image) return knownAs(label) ?? label
  const programs = listPrograms(group)
  const own = (group.length === 1 && stem) || label === project ? label : stem
  if (!product) return (programs.every((one) => one.stem === stem) && own) || project || label
  if (programs.filter((one) => !one.isTool).some((one) => one.product && one.product !== product))
    return nameImages(programs)
  if (squeeze(main.member.name) === squeeze(program) && programs.length === 1) return program
  // A name on which the owner and the image agree is the surest.
  if (own && own === project) return own
  const agreed = [own, stem, containerStem].find((one) => isWithin(one, readImagePath(main)))
  return agreed ?? (programs.length === 1 && program.startsWith(product) ? program : product)
}

/** Two of one name are told apart by what their owner calls them: their service, or else their project. */
const tellApart = (
  name: string,
  [main]: ServiceGroup,
  namesakes: readonly ServiceGroup[],
): string => {
  const { label, member } = main!
  const isOwnLabel = namesakes.filter(([other]) => other!.label === label).length === 1
  const own = isOwnLabel ? label : (member.traits?.project ?? member.name)
  if (squeeze(own) === squeeze(name)) return name
  return isWithin(name, own) ? own : `${name} ${own}`
}

/** `machine` is the name of the guest, which stands in where the services tell none. */
export const nameGroups = (
  groups: readonly ServiceGroup[],
  machine: string | undefined,
): string[] => {
  const names = groups.map((group) =>
    spell(
      group[0]!.member.kind === 'unit'
        ? nameUnits(group, groups.length === 1 ? machine : undefined)
        : nameContainers(group),
    ),
  )
  return names.map((name, index) => {
    const namesakes = groups.filter((_, other) => names[other] === name)
    return namesakes.length > 1 ? tellApart(name, groups[index]!, namesakes) : name
  })
}
