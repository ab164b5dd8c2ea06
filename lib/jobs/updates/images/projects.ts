/** The Compose projects of a guest, and what the script `PROJECT` says about each. Pure. */
import * as z from 'zod'
import { composeWords, startOf, unusualPathIn } from '../../../cluster/inside/compose.ts'
import { partsOf } from './registry.ts'
import type { DockerContainer } from './types.ts'

const NAME = /^\w[\w.-]{0,127}$/

/** The containers that one `docker compose up` manages. The first is the newest that runs, and its labels count. */
export type Members = [DockerContainer, ...DockerContainer[]]

export const hasUsableLabels = ({ project, service, labels }: DockerContainer): boolean => {
  const start = startOf(labels)
  return (
    NAME.test(project) &&
    NAME.test(service) &&
    start.files.length > 0 &&
    unusualPathIn(start) === undefined
  )
}

/** After an override file is added, the containers that it does not change keep the shorter list of files. */
const covers = (first: DockerContainer, other: DockerContainer): boolean => {
  const [ours, theirs] = [startOf(first.labels), startOf(other.labels)]
  return (
    first.project === other.project &&
    ours.directory === theirs.directory &&
    theirs.files.every((file) => ours.files.includes(file))
  )
}

/** Only projects in which something runs. */
export const groupProjects = (containers: readonly DockerContainer[]): Members[] => {
  const groups: Members[] = []
  const sorted = containers
    .filter(hasUsableLabels)
    .sort((a, b) => Number(b.runs) - Number(a.runs) || b.createdAt - a.createdAt)
  for (const one of sorted) {
    const group = groups.find(([first]) => covers(first, one))
    if (group) group.push(one)
    else if (one.runs) groups.push([one])
  }
  return groups
}

/** For `compose` of the scripts. An empty `home` is that of root. */
export const wordsOf = (members: Members, home: string): string => {
  const [{ project, labels }] = members
  const start = startOf(labels)
  const words = [`HOME=${home}`, start.directory]
  words.push(...composeWords({ name: project, ...start }))
  // Other containers and scripts may know them by these names.
  if (members.some(({ name, service }) => name === `${project}_${service}_1`))
    words.push('--compatibility')
  return words.join('\n')
}

/** A tag from `.env` is often in the environment of its service too. */
const formerly = ({ image, formerImage }: DockerContainer): string[] => {
  if (!formerImage) return []
  const literal = (text: string): string => text.replaceAll('.', '[.]')
  const [tag, formerTag] = [partsOf(image).tag, partsOf(formerImage).tag]
  return [
    `s|"${literal(image)}"|"${formerImage}"|`,
    ...['TAG', 'VERSION'].map((name) => `s|${name}": "${literal(tag)}"|${name}": "${formerTag}"|`),
  ]
}

export const projectArgs = (members: Members, home: string): string[] => {
  const { files, envFiles } = startOf(members[0].labels)
  const ids = members.map(({ service, id }) => `${service}=${id}`)
  return [
    wordsOf(members, home),
    ids.join(' '),
    members.flatMap(formerly).join('\n'),
    ...files,
    ...envFiles,
  ]
}

const text = z.string().default('')
const texts = z.array(z.string()).default([])
const byName = <T extends z.ZodType>(value: T) => z.record(z.string(), value).default({})
const mounts = z.array(z.object({ type: text, source: text, target: text })).default([])
const resources = byName(z.object({ name: text, file: text }))
const service = z.object({
  image: text,
  build: z.boolean().optional(),
  pull_policy: text,
  profiles: texts,
  scale: z.number().optional(),
  depends_on: byName(z.object({ condition: text, restart: z.boolean().optional() })),
  volumes: mounts,
  volumes_from: texts,
  secrets: mounts,
  configs: mounts,
  networks: byName(z.unknown()),
  network_mode: text,
  ipc: text,
  pid: text,
})
const config = z.object({
  services: z.record(z.string().regex(NAME), service),
  volumes: resources,
  networks: resources,
  secrets: resources,
  configs: resources,
})
export type ComposeService = z.infer<typeof service>

export type ComposeConfig = z.infer<typeof config> & {
  members: Members
  words: string
  /** Of the installed Compose. */
  version: string
  /** A checksum of the configuration and of what runs, and then the services that it covers. */
  sum: string
  /** When the last of its files was written, in ms by the clock of the guest. */
  editedAt: number
  /** What `up` would do before any tag moves, as in `Container shop-db-1 Running`, and `complete`. */
  plan: string[]
  /** `SERVICE HASH` */
  hashes: string[]
  /** By id of a container: `same`, or a setting in which it differs from its service. */
  compared: Map<string, string>
}

const FAULTS = ['missing', 'no-plugin', 'invalid', 'slow'] as const
export type UnreadProject = { members: Members; fault: (typeof FAULTS)[number] | 'format' }

/** The rest of each line that begins with the word. */
export const linesAfter = (output: string, word: string): string[] =>
  output
    .split('\n')
    .filter((line) => line.startsWith(`${word} `))
    .map((line) => line.slice(word.length + 1))

export const parseProject = (
  members: Members,
  home: string,
  output: string,
): ComposeConfig | UnreadProject => {
  const after = (word: string): string[] => linesAfter(output, word)
  const [end] = after('end')
  if (end !== 'read') return { members, fault: FAULTS.find((one) => one === end) ?? 'format' }
  // The script has dropped lines, which leaves commas before closing braces.
  const json = after('config').join('\n').replaceAll(',\n}', '}')
  const times = after('edited').map(Number)
  try {
    return {
      ...config.parse(JSON.parse(json)),
      members,
      words: wordsOf(members, home),
      version: after('version').join(),
      sum: after('sum').join(),
      editedAt: times.length > 0 ? Math.max(...times) * 1000 : Infinity,
      plan: after('plan'),
      hashes: after('hash'),
      compared: new Map(after('compared').map((line) => line.split(' ') as [string, string])),
    }
  } catch {
    return { members, fault: 'format' }
  }
}

/** What `~` may have meant: the home of the file's owner, or one that a container mounts from. */
export const otherHomes = (members: Members, output: string): string[] => {
  const mounted = members
    .flatMap(({ volumes }) => Object.values(volumes))
    .flatMap((source) => /^\/home\/[^/]+/.exec(source) ?? [])
  const homes = new Set([...linesAfter(output, 'home'), ...mounted])
  return [...homes].filter((home) => /^\/[\w./@-]+$/.test(home) && home !== '/root').slice(0, 2)
}
