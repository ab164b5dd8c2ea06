/** Says where a project belongs, by the owner's rules. It is advice: nothing is moved. */
import type { Config } from '../../base/config/config.ts'
import type { ProjectFacts, ProjectHost } from './types.ts'

export type PlacementRule = Config['projects']['placement'][number]

const GIB = 2 ** 30

/** The first rule that matches decides. Returns it if the project is somewhere else. */
export const findAdvice = (
  rules: readonly PlacementRule[],
  project: ProjectFacts,
): PlacementRule | undefined => {
  const rule = rules.find((one) => matches(one, project))
  return rule && !isOn(project.host, rule.belongsOn) ? rule : undefined
}

/** Whether one of `places` is the name or VMID of the host, or its node. */
export const isOn = ({ name, node, vmid }: ProjectHost, places: readonly string[]): boolean =>
  overlaps(places, [name, node, vmid?.toString()])

/** `Belongs on pve or agent1: It has the GPU.` */
export const adviceText = ({ belongsOn, reason }: PlacementRule): string =>
  `Belongs on ${either(belongsOn)}: ${reason}`

/** `A project in Python belongs on agent1: It has the GPU.` */
export const ruleText = (rule: PlacementRule): string => {
  const { languages, markers, nameContains, overGiB, belongsOn, reason } = rule
  return [
    'A project',
    languages.length > 0 && `in ${either(languages)}`,
    overGiB && `of more than ${overGiB} GiB`,
    markers.length > 0 && `with ${either(markers)}`,
    nameContains.length > 0 && `whose name contains ${either(nameContains)}`,
    `belongs on ${either(belongsOn)}: ${reason}`,
  ]
    .filter(Boolean)
    .join(' ')
}

const matches = (rule: PlacementRule, project: ProjectFacts): boolean => {
  const { languages, markers, nameContains, overGiB } = rule
  const isInName = (part: string) => project.name.toLowerCase().includes(part.toLowerCase())
  return (
    (languages.length === 0 || overlaps(languages, project.languages)) &&
    (markers.length === 0 || overlaps(markers, project.markers)) &&
    (nameContains.length === 0 || nameContains.some(isInName)) &&
    (overGiB === undefined || project.bytes > overGiB * GIB)
  )
}

const overlaps = (wanted: readonly string[], found: readonly (string | undefined)[]) =>
  wanted.some((one) => found.some((other) => one.toLowerCase() === other?.toLowerCase()))

const either = (words: readonly string[]) => words.join(' or ')
