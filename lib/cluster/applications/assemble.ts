/** Joins the grouped services of one machine with its checks. Pure. */
import { isKeyOf, parseKey } from '../../base/keys.ts'
import { refIn, type SiteId } from '../../base/sites.ts'
import { isWebServer, splitCheckName, squeeze } from '../checks/names.ts'
import type { CheckState } from '../checks/types.ts'
import { type ApplicationChoices, keyOfPart, markCheck, markMember } from './choices.ts'
import { groupMembers, isUsingGroup, type ServiceGroup } from './group.ts'
import { assignIds, type KnownId } from './ids.ts'
import { identifyMember } from './members.ts'
import { nameGroups } from './name.ts'
import { isRemoved, listDeletedContainers } from './removed.ts'
import type { MachineRecord } from './store.ts'
import type { Application, JoinedApplication } from './types.ts'

/** `key` has no site, and is undefined for the checks of outside addresses. */
export type NamedMachine = { site: SiteId; key: string | undefined; name: string }

type Draft = {
  name: string
  group: ServiceGroup
  checks: CheckState[]
  joined?: JoinedApplication[]
}

/** A ping asks a machine, a push check hears from a job, and an environment has its own page. */
export const isOfApplication = ({ check, isOfEarlierGuest }: CheckState): boolean =>
  !isOfEarlierGuest && check.origin !== 'environment' && !['ping', 'push'].includes(check.type)

const readName = ({ check }: CheckState): string => splitCheckName(check.name).application
const isHostName = (name: string): boolean => /^[\w-]+(?:\.[\w-]+)+$/.test(name)

const isCalled = ({ name, checks }: Draft, said: string): boolean =>
  [name, ...checks.map(readName)].some((one) => squeeze(one) === squeeze(said))

const findDraft = (state: CheckState, drafts: readonly Draft[]): Draft | undefined => {
  const service = state.owner ?? state.likelyOwner
  const name = readName(state)
  const listening = drafts.find(({ group }) =>
    group.some(({ member }) => member.name === service?.name),
  )
  if (!listening) return drafts.find((one) => isCalled(one, name))
  if (!isWebServer(listening.group[0]!.member)) return listening
  // The port belongs to a proxy, so a check of grafana.example.com is about the Grafana beside it.
  const site = isHostName(name) ? name.replace(/\..*/, '') : name
  return drafts.find((one) => one.group.length > 0 && isCalled(one, site)) ?? listening
}

/** The owner has named his checks, so their name wins where they agree. That of a database or a site names only a part. */
const chooseName = ({ name, group, checks }: Draft): string => {
  const backEnds = group.slice(1).filter(({ role }) => role === 'back end')
  const own = checks.filter(
    ({ owner }) => !backEnds.some(({ member }) => member.name === owner?.name),
  )
  const [first, ...others] = new Set(own.map(readName).filter((one) => !isHostName(one)))
  return first && others.length === 0 ? first : name
}

/** The version of PHP or nginx is not that of the site that they serve. */
const findVersion = ({ name, group: [main] }: Draft): string | undefined => {
  const isHost = !main?.product || (main.role === 'web server' && squeeze(name) !== main.product)
  return isHost ? undefined : main?.member.version
}

const listMarks = ({ group, checks }: Draft): string[] => [
  ...group.flatMap(({ member }) => [member.name, identifyMember(member)]),
  ...checks.flatMap(({ check }) => [`check ${check.name}`, `${check.host} ${check.port}`]),
]

const splitGroups = (groups: readonly ServiceGroup[], apart: readonly string[]): ServiceGroup[] =>
  groups.flatMap((group) => {
    const split = group.filter(({ member }) => apart.includes(markMember(member)))
    const rest = group.filter((one) => !split.includes(one))
    return [rest, ...split.map((one) => [one])].filter(({ length }) => length > 0)
  })

const listParts = ({ group, checks }: Draft): { key: string; mark: string }[] => [
  ...group.map(({ member }) => ({ key: keyOfPart(member), mark: markMember(member) })),
  ...checks.map(({ check: { name } }) => ({
    key: keyOfPart({ kind: 'check', name }),
    mark: markCheck(name),
  })),
]

const findPart = (draft: Draft, mark: string): string | undefined =>
  listParts(draft).find((one) => one.mark === mark)?.key

const joinDrafts = (
  drafts: Draft[],
  titles: ReadonlyMap<Draft, string>,
  joins: ApplicationChoices['joins'] = [],
): void => {
  for (const { part, into } of joins) {
    const [added, main] = [part, into].map((mark) => drafts.find((one) => findPart(one, mark)))
    if (!added || !main || added === main) continue
    const parts = listParts(added).map(({ key }) => key)
    const joined = { name: titles.get(added)!, part: findPart(added, part)!, parts }
    main.joined = [...(main.joined ?? []), joined]
    main.group = [...main.group, ...added.group]
    main.checks.push(...added.checks)
    drafts.splice(drafts.indexOf(added), 1)
  }
}

export const assembleApplications = (
  machine: NamedMachine,
  record: MachineRecord,
  checks: readonly CheckState[],
): { applications: Application[]; ids: KnownId[] } => {
  const { apart = [], joins, settings = {} } = record.choices ?? {}
  const groups = splitGroups(groupMembers(record.members), apart)
  // A guest is often named after its application, and a node never is.
  const names = nameGroups(groups, isKeyOf('node', machine.key ?? '') ? undefined : machine.name)
  const drafts = groups.map((group, index): Draft => ({ name: names[index]!, group, checks: [] }))
  const splitChecks = checks.filter(({ check }) => apart.includes(markCheck(check.name)))
  // A check without a known service follows the other checks of its name, so those come first.
  for (const state of checks.toSorted((a, b) => Number(!a.owner) - Number(!b.owner))) {
    if (splitChecks.includes(state)) continue
    const draft = findDraft(state, drafts)
    if (draft) draft.checks.push(state)
    else drafts.push({ name: readName(state), group: [], checks: [state] })
  }
  for (const state of splitChecks)
    drafts.push({ name: state.check.name, group: [], checks: [state] })
  const titles = new Map(
    drafts.map((one) => [one, splitChecks.includes(one.checks[0]!) ? one.name : chooseName(one)]),
  )
  joinDrafts(drafts, titles, joins)
  const prefix = machine.key ? refIn(machine.site, parseKey(machine.key).ref) : 'outside'
  const marked = drafts.map((draft) => ({ name: draft.name, marks: listMarks(draft) }))
  const ids = assignIds(marked, record.ids, prefix)
  const memberLists = drafts.map(({ group }) => group.map(({ member }) => member))
  const applications = drafts.map((draft, index): Application => {
    const members = memberLists[index]!
    const { id } = ids[index]!
    const { name, address, isHidden } = settings[id] ?? {}
    return {
      id,
      name: name ?? titles.get(draft)!,
      foundName: name && titles.get(draft),
      address,
      isHidden,
      joined: draft.joined,
      machine: machine.key,
      services: members.map(({ kind, name }) => ({ kind, name })),
      checks: draft.checks.map(({ check }) => check.name),
      files: [...new Set(members.flatMap(({ files }) => files))],
      version: members[0]?.supervised?.version ?? findVersion(draft),
      update: members[0]?.supervised?.update,
      needs: drafts.flatMap((used, at) =>
        isUsingGroup(draft.group, used.group) ? ids[at]!.id : [],
      ),
      isRemoved: isRemoved(members, memberLists),
      deleted: listDeletedContainers(members),
      hadPolicy: members.filter(({ hadPolicy }) => hadPolicy).map(({ name }) => name),
    }
  })
  return { applications: applications.sort((a, b) => (a.id < b.id ? -1 : 1)), ids }
}
