/**
 * How a compose project was started, from the labels that compose puts on its containers. The same
 * files and variables must be given again: compose recreates containers with blanks for what is
 * missing.
 */
import { harmless, nameOf } from '../../base/sanitize.ts'
import {
  type ComposeStart,
  type ContainerLabels,
  composeWords,
  PREFIX,
  parseHashes,
  startOf,
  unusualPathIn,
} from '../../cluster/inside/compose.ts'
import { refusal, type ToolContext } from '../define-tool.ts'
import { joinNames, unknownName } from '../find-target.ts'
import {
  type ContainerState,
  containersOn,
  engineError,
  lacksCompose,
  runEngine,
} from './engine.ts'

export type ComposeProject = ComposeStart & {
  name: string
  containers: ContainerState[]
  /** By service, the hash of the configuration that its containers have. */
  hashes: ReadonlyMap<string, string>
}

/** Throws `not-found`, or `conflict` if the project cannot be started again in the same way. */
export const findProject = async (
  context: ToolContext,
  host: string,
  wanted: string,
): Promise<ComposeProject> => {
  const all = await containersOn(context, host)
  const containers = all.filter((c) => c.project === wanted)
  const names = [...new Set(all.flatMap((c) => c.project ?? []))]
  if (containers.length === 0)
    throw unknownName('project', wanted, names, `On ${host}: ${joinNames(names)}.`)
  const labels = await labelsOf(context, host, containers)
  const starts = labels.map(startOf)
  const [start] = starts
  if (!start || starts.some((s) => JSON.stringify(s) !== JSON.stringify(start)))
    throw notRepeatable(wanted, host, 'its containers were started with different files')
  const unusual = unusualPathIn(start)
  if (start.files.length === 0 || unusual !== undefined)
    throw notRepeatable(
      wanted,
      host,
      `its compose file is unknown or has an unusual path: ${harmless(unusual, 80) || 'none reported'}`,
    )
  const hashes = new Map(
    labels.map((l) => [l[`${PREFIX}service`] ?? '', l[`${PREFIX}config-hash`] ?? '']),
  )
  return { name: wanted, containers, ...start, hashes }
}

const notRepeatable = (project: string, host: string, why: string) =>
  refusal(
    'files',
    'conflict',
    `${project} cannot be started as before: ${why}.`,
    `Start the project on ${host} itself.`,
  )

const labelsOf = async (
  context: ToolContext,
  host: string,
  containers: readonly ContainerState[],
): Promise<ContainerLabels[]> => {
  const ids = containers.map((c) => c.id)
  const format = ['--format', '{{json .Config.Labels}}']
  const done = await runEngine(context, host, ['container', 'inspect', ...format, ...ids])
  if (done.code !== 0) throw engineError(host, done)
  return done.stdout
    .split('\n')
    .filter(Boolean)
    .map((line) => (JSON.parse(line) ?? {}) as ContainerLabels)
    .filter((labels) => labels[`${PREFIX}oneoff`] !== 'True')
}

export type ComposeChange = {
  /** Services whose containers will be recreated, because their configuration has changed. */
  recreated: string[]
  /** Why the project must not be started. */
  whyNot?: string | undefined
  /** Changes with the configuration. It invalidates cards that were opened before. */
  fingerprint: string
}

/** What `up` would change. Compose itself compares these hashes. */
export const changeOf = async (
  context: ToolContext,
  host: string,
  project: ComposeProject,
): Promise<ComposeChange> => {
  const words = [...composeWords(project), 'config', '--hash', '*']
  const done = await runEngine(context, host, words)
  if (done.lost || done.timedOut || lacksCompose(done)) throw engineError(host, done)
  if (done.code !== 0)
    return {
      recreated: [],
      whyNot: `Compose cannot read the configuration of ${project.name} on ${host}. Try it there: docker ${words.slice(0, -2).join(' ')}`,
      fingerprint: '',
    }
  const recreated = parseHashes(done.stdout)
    .filter(([service, hash]) => {
      const before = project.hashes.get(service)
      return before !== undefined && before !== hash
    })
    .map(([service]) => nameOf(service))
  const blank = blankVariables(done.stderr)
  return {
    recreated,
    // Without a changed service they were blank before as well.
    whyNot:
      blank.length > 0 && recreated.length > 0
        ? `${joinNames(blank)} would be blank in the new containers of ${project.name}. Set the variables in ${project.directory}/.env on ${host}.`
        : undefined,
    fingerprint: done.stdout.slice(0, 10_000),
  }
}

/** `The "TAG" variable is not set. Defaulting to a blank string.` */
const blankVariables = (stderr: string): string[] => [
  ...new Set(
    [...stderr.matchAll(/The \\?"?(\w{1,100})\\?"? variable is not set/g)].map((m) => m[1]!),
  ),
]
