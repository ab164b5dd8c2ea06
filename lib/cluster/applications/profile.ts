/** Reads from the names of a service which program it is, and which role that has. Pure. */
import { findSpelling } from '../checks/names.ts'
import type { ApplicationMember } from './types.ts'
import { BACK_ENDS, DISTRIBUTORS, PART_WORDS, RUNTIMES, TOOLS, WEB_SERVERS } from './vocabulary.ts'

export type Profile = {
  member: ApplicationMember
  /** Its Compose project, or else its kind. */
  scope: string
  role: 'program' | 'web server' | 'back end'
  /** It looks after other services, so its use does not make a database a shared one. */
  isTool: boolean
  /** What its owner calls it: the Compose service, the container or the unit. */
  label: string
  /** That label without the words for parts. `paperless-redis` gives `paperless`, and `db` nothing. */
  stem: string
  /** The same for the name of its container, where the owner has chosen that. */
  containerStem: string
  /** The name of its image or unit. It is empty for an image that the owner has built. */
  program: string
  /** That name without the words for parts. */
  product: string
  /** The account that publishes its image, unless that publishes many applications. */
  maker: string | undefined
}

export const splitWords = (name: string): string[] => name.split(/[^a-z\d.]+/i).filter(Boolean)

const isIn = (words: ReadonlySet<string>, word: string): boolean =>
  words.has(word.toLowerCase()) || words.has(word.toLowerCase().replace(/[\d.]+$/, ''))

const dropWords = (name: string, lists: readonly ReadonlySet<string>[]): string =>
  splitWords(name)
    .filter((word) => !lists.some((list) => isIn(list, word)))
    .join('-')

const findStem = (name: string): string =>
  dropWords(name, [PART_WORDS, BACK_ENDS, WEB_SERVERS, RUNTIMES])

const readImage = ({
  traits,
}: ApplicationMember): { program: string; account?: string | undefined } => {
  const { image = '', project, service } = traits ?? {}
  const path = image.replace(/@.*/, '').replace(/:[^/]*$/, '')
  // Compose names the image that it builds after the project and the service.
  const isBuilt = [`${project}-${service}`, `${project}_${service}`].includes(path)
  if (isBuilt || /^(?:sha256|[\da-f]{12,64})$/.test(path)) return { program: '' }
  const [program = '', account = ''] = path.split('/').reverse()
  const isMaker = /^[\w-]+$/.test(account) && !DISTRIBUTORS.has(account)
  return { program: RUNTIMES.has(program) ? '' : program, account: isMaker ? account : undefined }
}

const hasWordOf = (words: ReadonlySet<string>, name: string): boolean =>
  splitWords(name).some((word) => isIn(words, word))

const findRole = (program: string, label: string): Profile['role'] => {
  if (hasWordOf(TOOLS, program)) return 'program'
  // An image such as supertokens-mysql is an application in its edition for that database.
  const isEdition = !hasWordOf(BACK_ENDS, `${label} ${splitWords(program)[0]}`)
  if ((hasWordOf(BACK_ENDS, program) && !isEdition) || /socket-proxy/.test(program))
    return 'back end'
  return isIn(WEB_SERVERS, program.replace('-unprivileged', '')) ? 'web server' : 'program'
}

const findProduct = (program: string, account = ''): string => {
  if (findSpelling(program)) return program
  // An image such as vaultwarden/server has the name of its product in its account.
  return dropWords(program, [PART_WORDS]) || (program && account)
}

export const describeMember = (member: ApplicationMember): Profile => {
  const { kind, name, traits } = member
  const label = traits?.service ?? name.replace(/\.service$/, '')
  const { program, account } = traits?.image
    ? readImage(member)
    : { program: label.replace(/@.*|^php[\d.]*-fpm\d*$/, ''), account: undefined }
  const isNamedByCompose = traits?.project !== undefined && /[-_]\d+$/.test(name)
  return {
    member,
    scope: traits?.project ? `project ${traits.project}` : kind,
    role: findRole(program || label, label),
    isTool: hasWordOf(TOOLS, program || label),
    label,
    stem: findStem(label),
    containerStem: kind === 'unit' || isNamedByCompose ? '' : findStem(name),
    program,
    product: findProduct(program, account),
    maker: account,
  }
}
