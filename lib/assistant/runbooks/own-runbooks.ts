/**
 * Runbooks that the owner has written: YAML files in the folder `runbooks` of the data folder. They are
 * read again when they change. A file with a mistake does nothing, and the page says what is wrong.
 */

import { join } from 'node:path'
import * as z from 'zod'
import { minutes } from '../../base/clock.ts'
import { toAppError } from '../../base/errors.ts'
import { fit, inUnit, spelled } from '../../base/input/fit.ts'
import { readYamlText, yamlFilesIn } from '../../base/input/yaml-folder.ts'
import { withSmallKind } from '../../base/keys.ts'
import { lazy } from '../../base/lazy.ts'
import { type SiteId, splitKey } from '../../base/sites.ts'
import { didYouMean } from '../../base/suggest.ts'
import type { Mistake, Path, YamlText } from '../../base/yaml/parse-yaml.ts'
import { readSettings } from '../../base/yaml/read-settings.ts'
import { lookUp } from '../../cluster/config-names.ts'
import type { PresentProblem } from '../../incidents/incidents.ts'
import { isFromLog, kinds, problemKinds } from '../../incidents/problems/registry.ts'
import type { ToolStep } from '../../incidents/repairs/plan.ts'
import { toolNamed, tools } from '../../tools/registry.ts'
import { siteOfArgs } from '../../tools/site-arguments.ts'
import { explainFormerWords, explainRemovedTool } from './removed-names.ts'
import type { Runbook, RunbookScene } from './types.ts'

export type OwnRunbook = {
  /** The name of the file, without `.yaml`. */
  name: string
  mistakes: Mistake[]
  /** The only one that it is for, as written. */
  object?: string | undefined
  /** Undefined if there are mistakes. */
  runbook?: (Runbook & { fixedSteps: ToolStep[] }) | undefined
}

export type OwnRunbooks = { all(): readonly OwnRunbook[] }

const shape = lazy(() =>
  z.strictObject({
    title: z.string().trim().min(1).max(80).meta({ example: 'Restart the media server' }),
    problem: z.enum(kinds, 'not a kind of problem').meta({ example: 'service.failed' }),
    object: spelled(
      withSmallKind,
      z
        .string()
        .regex(/^[a-z]+\/(?:[a-z][a-z0-9-]*:)?[\w.-]+(?:\/[\w.-]+)?$/, 'expected an object'),
    )
      .optional()
      .meta({ example: 'node/pve' }),
    contains: z.string().min(1).max(80).optional().meta({ example: 'smbd' }),
    overWithin: inUnit('minutes', z.number().min(0).max(60))
      .optional()
      .meta({ example: '5, in minutes' }),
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
  const { yaml, settings, mistakes: found } = readSettings(text, shape())
  if (!settings) return { name, mistakes: found }
  const { title, problem, object, contains, overWithin } = settings
  const steps = settings.steps.map((step, i) => fittedStep(step, ['steps', i, 'args'], yaml))
  const mistakes = steps.flatMap((step, i) => mistakeIn(step, ['steps', i], yaml))
  const reworded = contains && explainFormerWords(problem, contains)
  if (reworded)
    mistakes.unshift({ line: yaml.where(['contains']), path: 'contains', text: reworded })
  if (mistakes.length > 0) return { name, mistakes }
  // The tools of built-in runbooks read a second source; others may not.
  const needsClick = isFromLog(problem)
  // Its steps name fixed targets, which another site may have too.
  const place = object === undefined ? undefined : splitKey(object)
  const site = place
    ? place.site
    : siteOfArgs(toolNamed(steps[0]!.tool)!.parse(steps[0]!.args).args)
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
    isForSite: (id: SiteId) => id === site,
    steps: (found: PresentProblem, { snapshot }: RunbookScene) =>
      (!place || lookUp(place.key, snapshot).keys.includes(found.object)) &&
      (contains === undefined || `${found.says} ${found.detail ?? ''}`.includes(contains))
        ? steps
        : undefined,
    ...(overWithin !== undefined && { overWithinMs: minutes(overWithin) }),
  }
  return { name, mistakes: [], object, runbook }
}

const fittedStep = (step: ToolStep, path: Path, yaml: YamlText): ToolStep => {
  const tool = toolNamed(step.tool.toLowerCase())
  if (!tool) return step
  const written = (below: Path) => yaml.written([...path, ...below])
  return {
    tool: tool.name,
    args: fit(tool.input(), step.args, { written }).value as ToolStep['args'],
  }
}

/** Whether the tool exists, changes something, and takes these arguments. */
const mistakeIn = ({ tool: name, args }: ToolStep, path: Path, yaml: YamlText): Mistake[] => {
  const at = (key: string, text: string): Mistake[] => {
    const place = [...path, key]
    return [{ line: yaml.where(place), path: place.map(String).join('.'), text }]
  }
  const tool = toolNamed(name)
  const acting = tools.filter((t) => t.kind === 'action').map((t) => t.name)
  if (!tool)
    return at(
      'tool',
      explainRemovedTool(name) ?? `there is no such tool${didYouMean(name, acting)}`,
    )
  if (tool.kind === 'read') return at('tool', 'only reads, so it mends nothing')
  if (tool.kind === 'forward') return at('tool', 'starts a runbook, so it cannot be a step of one')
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

/** Not read in another spelling: renaming a file is a way to switch its repair off. */
const MISNAMED =
  'is not used; rename it with small letters, digits and hyphens, like my-repair.yaml'

export const createOwnRunbooks = (folder: string): OwnRunbooks => {
  const parsed = new Map<string, { text: string; own: OwnRunbook }>()

  const readFile = (file: string): OwnRunbook => {
    const name = FILE.exec(file)?.[1]
    if (!name) return { name: file, mistakes: [{ path: 'the file', text: MISNAMED }] }
    const { value: text, why } = readYamlText(join(folder, file))
    if (text === undefined) return { name, mistakes: [{ path: 'the file', text: why }] }
    if (parsed.get(file)?.text !== text) parsed.set(file, { text, own: readOwnRunbook(name, text) })
    return parsed.get(file)!.own
  }
  return { all: () => yamlFilesIn(folder).map(readFile) }
}
