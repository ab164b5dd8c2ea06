/**
 * Runbooks that the owner has written: YAML files in the folder `runbooks` of the data folder. They are
 * read again when they change. A file with a mistake does nothing, and the page says what is wrong.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import * as z from 'zod'
import { minutes } from '../base/clock.ts'
import { messageOf, toAppError } from '../base/errors.ts'
import { lazy } from '../base/lazy.ts'
import { nearest } from '../base/suggest.ts'
import { type Mistake, type Path, parseYaml, type YamlText } from '../base/yaml/parse-yaml.ts'
import { mistakesOf } from '../base/yaml/schema-mistakes.ts'
import { type ProblemKind, problemKinds } from '../incidents/problem-kinds.ts'
import { toolNamed, tools } from '../tools/registry.ts'
import type { Runbook, ToolStep } from './types.ts'

export type OwnRunbook = {
  /** The name of the file, without `.yaml`. */
  name: string
  mistakes: Mistake[]
  /** Undefined if there are mistakes. */
  runbook?: (Runbook & { fixedSteps: ToolStep[] }) | undefined
}

export type OwnRunbooks = { all(): readonly OwnRunbook[] }

const kinds = Object.keys(problemKinds) as [ProblemKind, ...ProblemKind[]]

/** Only a log tells of these. The tools of built-in runbooks read a second source; others may not. */
const FROM_LOGS: ReadonlySet<ProblemKind> = new Set([
  'network.hangs',
  'node.out-of-memory',
  'disk.errors',
  'certificate.key',
  'samba.errors',
])

const shape = lazy(() =>
  z.strictObject({
    title: z.string().trim().min(1).max(80).meta({ example: 'Restart the media server' }),
    problem: z.enum(kinds).meta({ example: 'service.failed' }),
    object: z
      .string()
      .regex(/^[a-z]+(?:\/[\w.-]+){1,2}$/, 'expected an object')
      .optional()
      .meta({ example: 'node/pve' }),
    contains: z.string().min(1).max(80).optional().meta({ example: 'smbd' }),
    overWithin: z.number().min(0).max(60).optional().meta({ example: '5, in minutes' }),
    steps: z
      .array(
        z.strictObject({
          tool: z.string().meta({ example: 'service_start' }),
          args: z.record(z.string(), z.unknown()).default({}),
        }),
      )
      .min(1)
      .max(10),
  }),
)

export const readOwnRunbook = (name: string, text: string): OwnRunbook => {
  const yaml = parseYaml(text)
  if (yaml.mistakes.length > 0) return { name, mistakes: yaml.mistakes }
  const checked = shape().safeParse(yaml.raw)
  if (!checked.success)
    return { name, mistakes: checked.error.issues.flatMap((i) => mistakesOf(i, yaml, shape())) }
  const { title, problem, object, contains, overWithin, steps } = checked.data
  const mistakes = steps.flatMap((step, i) => mistakeIn(step, ['steps', i], yaml))
  if (mistakes.length > 0) return { name, mistakes }
  const needsClick = FROM_LOGS.has(problem)
  const runbook = {
    name,
    title,
    when: [
      problemKinds[problem].title,
      object,
      contains && `"${contains}"`,
      needsClick && 'only on your click',
    ]
      .filter(Boolean)
      .join(', '),
    kinds: [problem],
    tools: steps.map((step) => step.tool),
    fixedSteps: steps,
    needsClick,
    steps: (found: { object: string; says: string; detail?: string | undefined }) =>
      (object === undefined || found.object === object) &&
      (contains === undefined || `${found.says} ${found.detail ?? ''}`.includes(contains))
        ? steps
        : undefined,
    ...(overWithin !== undefined && { overWithinMs: minutes(overWithin) }),
  }
  return { name, mistakes: [], runbook }
}

/** Whether the tool exists, changes something, and takes these arguments. */
const mistakeIn = ({ tool: name, args }: ToolStep, path: Path, yaml: YamlText): Mistake[] => {
  const at = (key: string, text: string): Mistake[] => {
    const place = [...path, key]
    return [{ line: yaml.where(place), path: place.map(String).join('.'), text }]
  }
  const tool = toolNamed(name)
  const acting = tools.filter((t) => t.kind === 'action').map((t) => t.name)
  if (!tool) {
    const meant = nearest(name, acting)
    return at('tool', `there is no such tool${meant ? `; did you mean ${meant}?` : ''}`)
  }
  if (tool.kind === 'read') return at('tool', 'only reads, so it mends nothing')
  try {
    tool.parse(args)
    return []
  } catch (error) {
    const { message, details = {} } = toAppError(error)
    const reasons = Object.entries(details).filter(([key]) => key !== 'rule')
    return at('args', reasons.map(([key, why]) => `${key}: ${why}`).join('; ') || message)
  }
}

const FILE = /^([a-z0-9][a-z0-9-]{0,60})\.ya?ml$/

export const createOwnRunbooks = (folder: string): OwnRunbooks => {
  const read = new Map<string, { changedAt: number; own: OwnRunbook }>()

  const readFile = (file: string, name: string): OwnRunbook => {
    const path = join(folder, file)
    const changedAt = statSync(path).mtimeMs
    const known = read.get(file)
    if (known?.changedAt === changedAt) return known.own
    const own = readOwnRunbook(name, readFileSync(path, 'utf8'))
    read.set(file, { changedAt, own })
    return own
  }
  const namesIn = (): string[] => {
    try {
      return readdirSync(folder).sort()
    } catch {
      return []
    }
  }
  return {
    all: () =>
      namesIn().flatMap((file) => {
        const name = FILE.exec(file)?.[1]
        if (!name) return []
        try {
          return readFile(file, name)
        } catch (error) {
          return { name, mistakes: [{ path: file, text: messageOf(error) }] }
        }
      }),
  }
}
