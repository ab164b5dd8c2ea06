/** Which containers Jarvis may recreate, and why it leaves the others alone. Pure. */
import { harmless, nameOf } from '../../base/sanitize.ts'
import { composeWords, PREFIX, startOf, unusualPathIn } from '../../cluster/inside/compose.ts'
import { isImageName, partsOf } from './registry.ts'
import { SKIP_LABELS } from './scripts.ts'
import type { Container, LeftImage } from './types.ts'

const isName = (name: string): boolean => /^\w[\w.-]{0,127}$/.test(name)

/** As the scripts take them. Undefined if its labels do not tell how it was started. */
export const wordsOf = ({ project, service, labels }: Container): string | undefined => {
  const start = startOf(labels)
  if (
    !isName(project) ||
    !isName(service) ||
    start.files.length === 0 ||
    unusualPathIn(start) !== undefined
  )
    return undefined
  return [start.directory, ...composeWords({ name: project, ...start }), '--profile', '*'].join(
    '\n',
  )
}

/** Containers that were started with the same words, by a name for the script `PROJECTS`. */
export const groupsOf = (containers: readonly Container[]): [string, Container[]][] =>
  [...new Set(containers.flatMap((one) => (one.runs && wordsOf(one)) || []))].map((words, i) => {
    const members = containers.filter((one) => one.runs && wordsOf(one) === words)
    return [`${members[0]!.project}.${i}`, members]
  })

/** For the script `PROJECTS`. */
export const projectArgs = (
  containers: readonly Container[],
  projects: ReadonlySet<string>,
): string[] =>
  groupsOf(containers)
    .filter(([, members]) => projects.has(members[0]!.project))
    .flatMap(([key, members]) => {
      const facts = members.flatMap(({ service, networkOf, labels }) => [
        `${service}=${networkOf ?? ''}`,
        ...labels[`${PREFIX}depends_on`]!.split(',').map(
          (one) => `${service}>${one.split(':')[0]}`,
        ),
      ])
      return [
        key,
        wordsOf(members[0]!)!,
        facts.filter((fact) => /^[\w.-]+[=>][\w.-]+$/.test(fact)).join(' '),
      ]
    })

export const sumIn = (proof: readonly string[], key: string): string | undefined =>
  proof.find((line) => line.startsWith(`${key} sum `))?.split(' ')[2]

/** The running containers that lose their network when this one is recreated. */
export const dependentsOf = (all: readonly Container[], { id, name }: Container): Container[] =>
  all.filter(({ runs, networkOf }) => runs && (networkOf === id || networkOf === name))

const skipLabelOf = ({ labels }: Container): string | undefined =>
  Object.entries(SKIP_LABELS)
    .find(([label, value]) => labels[label]?.toLowerCase() === value)
    ?.join('=')

const hasSameTag = (a: Container, b: Container): boolean =>
  JSON.stringify(partsOf(a.image)) === JSON.stringify(partsOf(b.image))

type Why = [LeftImage['reason'], string] | undefined

/** `proof`: the lines of the script `PROJECTS` for `projects`. The files of the others are not judged. */
export const selectContainers = (
  all: readonly Container[],
  projects: ReadonlySet<string> = new Set(),
  proof: readonly string[] = [],
): { chosen: Container[]; left: LeftImage[] } => {
  const keys = new Map(
    groupsOf(all).flatMap(([key, members]) => members.map((one) => [one, key] as const)),
  )

  const has = (one: Container, trait: string): boolean =>
    proof.includes(`${keys.get(one)} ${trait} ${one.service}`)

  const whyNotRecreated = (one: Container): Why => {
    const { project, service, labels } = one
    const [label, key] = [skipLabelOf(one), keys.get(one)]
    if (label) return ['labelled', `has the label ${label}.`]
    if (!project) return ['no-compose', 'was not started by Compose, so Jarvis cannot recreate it.']
    if (!one.runs) return ['stopped', 'does not run, so Jarvis could not test an update.']
    if (all.some((other) => other.project === project && other.service === service && !other.runs))
      return ['stopped', 'has a stopped replica, which an update would start.']
    if (!projects.has(project)) return undefined
    if (proof.includes('no compose'))
      return ['project', 'cannot be recreated, because the guest lacks the plugin docker compose.']
    const belongs = `belongs to the project ${nameOf(project)}, whose files`
    if (!key || !sumIn(proof, key))
      return [
        'project',
        `${belongs} Compose cannot read in the guest. They may be missing, or belong to a tool such as Portainer.`,
      ]
    if (!proof.includes(`${key} hash ${service} ${labels[`${PREFIX}config-hash`]}`))
      return [
        'project',
        `${belongs} no longer give the configuration that runs. Put its variables into .env, and run docker compose up.`,
      ]
    return undefined
  }

  const whyLeft = (one: Container): Why => {
    const why = whyNotRecreated(one)
    if (!isImageName(one.image) || /^(?:sha256:)?[0-9a-f]{12,64}$/.test(one.image))
      return ['pinned', 'is pinned to a digest.']
    if (why && why[0] !== 'project') return why
    const isBuilt = one.image === `${one.project}-${one.service}` || has(one, 'built')
    if (isBuilt || one.digests.length === 0)
      return ['built', 'runs an image that was built or loaded in the guest.']
    if (why || !projects.has(one.project)) return why
    const twin = all.find((other) => skipLabelOf(other) && hasSameTag(one, other))
    if (twin)
      return ['shared', `shares its image with ${twin.name}, which is labelled to be skipped.`]
    const stuck = dependentsOf(all, one).find(
      (other) =>
        whyNotRecreated(other) || keys.get(other) !== keys.get(one) || !has(other, 'joins'),
    )
    return (
      stuck && ['shared', `shares its network with ${stuck.name}, which Jarvis cannot recreate.`]
    )
  }

  const left = all.flatMap((one): LeftImage[] => {
    const [reason, text] = whyLeft(one) ?? []
    return reason ? [{ name: harmless(one.image), reason, text: `${one.name} ${text}` }] : []
  })
  return { chosen: all.filter((one) => !whyLeft(one)), left }
}
