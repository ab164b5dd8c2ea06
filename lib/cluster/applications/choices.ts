/** What an owner has decided about the applications of one machine, in place of what Jarvis has found. Pure. */
import { AppError } from '../../base/errors.ts'
import type { ServiceOwner } from '../inside/types.ts'
import { identifyMember } from './members.ts'
import type { Application, ApplicationMember, ApplicationPart, JudgedApplication } from './types.ts'

export type ApplicationSettings = {
  name?: string | undefined
  address?: string | undefined
  isHidden?: boolean | undefined
}

/** A stop at this time (ms) has paused the check, until the service runs again. */
export type CheckPause = { check: string; service: ServiceOwner; at: number }

/** A mark names a part, also after its container was created anew. */
export type ApplicationChoices = {
  /** By the id of an application. */
  settings?: Record<string, ApplicationSettings>
  /** Each of these parts is an application of its own, unless a join takes it in. */
  apart?: readonly string[]
  joins?: readonly { part: string; into: string }[]
  paused?: readonly CheckPause[]
}

/** `other` is the id of an application, and `part` is `KIND:NAME`. */
export type ApplicationChoice =
  | { is: 'settings'; settings: ApplicationSettings }
  | { is: 'join'; other: string }
  | { is: 'split'; part: string }

export const markMember = (member: ApplicationMember): string =>
  member.traits?.project ? identifyMember(member) : member.name

export const keyOfPart = ({ kind, name }: Pick<ApplicationPart, 'kind' | 'name'>): string =>
  `${kind}:${name}`

export const isJoined = (
  { joined = [] }: Application,
  part: Pick<ApplicationPart, 'kind' | 'name'>,
): boolean => joined.some(({ parts }) => parts.includes(keyOfPart(part)))

export const markCheck = (name: string): string => `check ${name}`

/** The settings of an application go only with its last part. */
export const withoutCheck = (
  { settings = {}, apart = [], joins = [], paused = [] }: ApplicationChoices,
  { id, parts }: JudgedApplication,
  name: string,
): ApplicationChoices => {
  const mark = markCheck(name)
  const { [id]: _, ...ofOthers } = settings
  return {
    settings: parts.length > 1 ? settings : ofOthers,
    apart: apart.filter((one) => one !== mark),
    joins: joins.filter(({ part, into }) => part !== mark && into !== mark),
    paused: paused.filter(({ check }) => check !== name),
  }
}

const markPart = (
  { kind, name }: ApplicationPart,
  members: readonly ApplicationMember[],
): string =>
  kind === 'check' ? markCheck(name) : markMember(members.find((one) => one.name === name)!)

export const applyChoice = (
  choice: ApplicationChoice,
  application: JudgedApplication,
  neighbours: readonly JudgedApplication[],
  {
    members,
    choices = {},
  }: { members: readonly ApplicationMember[]; choices?: ApplicationChoices | undefined },
): ApplicationChoices => {
  const { settings = {}, apart = [], joins = [] } = choices
  const others = neighbours.filter(({ id }) => id !== application.id)
  if (choice.is === 'settings') {
    const wanted = choice.settings.name?.toLowerCase()
    if (others.some(({ name }) => name.toLowerCase() === wanted))
      throw new AppError('conflict', 'Another application on this machine already has that name.')
    return { settings: { ...settings, [application.id]: choice.settings } }
  }
  if (choice.is === 'join') {
    const other = others.find(({ id }) => id === choice.other)
    if (!other)
      throw new AppError('invalid', 'Only another application on the same machine can be joined.')
    // The id follows the first unit or container.
    const isMain = application.services.length > 0 || other.services.length === 0
    const [main, added] = isMain ? [application, other] : [other, application]
    const [into, part] = [markPart(main.parts[0]!, members), markPart(added.parts[0]!, members)]
    return { joins: [...joins, { part, into }] }
  }
  const part = application.parts.slice(1).find((one) => keyOfPart(one) === choice.part)
  if (!part)
    throw new AppError(
      'invalid',
      'Only a part of this application can be split off, and not its main part.',
    )
  const mark = markPart(part, members)
  // An application that was joined gets all its parts back.
  const kept = joins.filter((one) => one.part !== mark)
  return kept.length < joins.length ? { joins: kept } : { apart: [...apart, mark] }
}
