/** Reads the file of an environment again: for an apply, for the retry of a build, and for each run of an agent. */
import { toAppError } from '../../base/errors.ts'
import type { Job } from '../../base/job.ts'
import { SAVE_CLEAN_STATE } from './build/clean-state.ts'
import { identify } from './build/provision-scripts.ts'
import { type BuildInput, CREATE } from './build/steps.ts'
import type { Environment } from './build/store.ts'
import { type Applying, planApplying, scriptsOf } from './files/applying.ts'
import { differencesOf } from './files/differences.ts'
import type { EnvironmentFileChange, EnvironmentFiles } from './files/environment-files.ts'
import { type RedPart, redPartsOf, secretPartsOf, unreviewedPart } from './files/red-parts.ts'
import type { EnvironmentService, ResolvedEnvironment } from './files/schema.ts'
import { hasClosedPorts, listOpenPorts, tightenPorts } from './services/closed-ports.ts'

type Files = Pick<EnvironmentFiles, 'resolve' | 'unreviewed'>

/** `redParts`: why it needs an approval. */
export type Reread = Applying & { unreviewed: EnvironmentFileChange[]; redParts: RedPart[] }

/** Throws like `EnvironmentFiles.resolve`. */
const readFile = (files: Files, { settings }: Environment): ResolvedEnvironment =>
  files.resolve(settings.file ?? settings.name)

const findNewParts = (present: ResolvedEnvironment, wanted: ResolvedEnvironment): RedPart[] => {
  const approved = redPartsOf(present).map(({ setting, reason }) => setting + reason)
  return redPartsOf(wanted).filter(({ setting, reason }) => !approved.includes(setting + reason))
}

const review = (files: Files, { settings: present }: Environment, applying: Applying): Reread => {
  const { settings, changes } = applying
  const unreviewed = files.unreviewed({
    name: settings.file ?? settings.name,
    parents: settings.parents,
  })
  // A changed script or MCP server could pass on a secret that was approved for another one.
  const mayLeak = changes.some(({ setting }) => /^(provision|on_start|claude\.mcp)\b/.test(setting))
  const parts = [...findNewParts(present, settings), ...(mayLeak ? secretPartsOf(settings) : [])]
  const redParts = [...new Map(parts.map((part) => [part.setting, part])).values()]
  return { ...applying, unreviewed, redParts: [...unreviewed.map(unreviewedPart), ...redParts] }
}

/** Open ports can be closed although the file is gone, or their warning would never end. */
export const rereadForApply = (files: Files, environment: Environment): Reread => {
  const present = environment.settings
  const read = (): ResolvedEnvironment => readFile(files, environment)
  const file = listOpenPorts(present).length > 0 ? unlessGone(read) : read()
  return file ? review(files, environment, planApplying(present, file)) : closeOnly(present, [])
}

/**
 * Takes from the file only which ports the owner wants open. A file with mistakes keeps none open. Lost rules, whose record
 * is empty, come back as they were applied, because nobody may have approved an edit of the file.
 */
export const rereadForClosing = (files: Files, environment: Environment): Reread => {
  const { settings } = environment
  if (settings.closed_ports && !hasClosedPorts(settings)) return closeOnly(settings, [])
  try {
    return closeOnly(settings, readFile(files, environment).services)
  } catch (thrown) {
    if (!['not-found', 'invalid', 'conflict'].includes(toAppError(thrown).kind)) throw thrown
    return closeOnly(settings, [])
  }
}

const closeOnly = (present: ResolvedEnvironment, file: readonly EnvironmentService[]): Reread => {
  const settings = { ...present, closed_ports: tightenPorts(present, file) }
  const changes = differencesOf(present, settings)
  return { settings, changes, needsRebuild: [], unreviewed: [], redParts: [] }
}

const unlessGone = <T>(read: () => T): T | undefined => {
  try {
    return read()
  } catch (thrown) {
    if (toAppError(thrown).kind === 'not-found') return undefined
    throw thrown
  }
}

/** Takes only the settings that need no installation. Undefined if the file is gone. */
export const rereadForAgent = (files: Files, environment: Environment): Reread | undefined => {
  const file = unlessGone(() => readFile(files, environment))
  if (!file) return undefined
  const present = environment.settings
  const { agent, version } = present.claude ?? {}
  const claude = file.claude && { ...file.claude, agent, version }
  const settings = { ...present, parents: file.parents, claude }
  const changes = differencesOf(present, settings)
  return review(files, environment, { settings, changes, needsRebuild: [] })
}

/** `position`: of the first step that has to run. Undefined if the file is gone, or says nothing new. */
export const rereadForBuild = (
  files: Files,
  environment: Environment,
  job: Job,
): (Reread & { position: number }) | undefined => {
  const file = unlessGone(() => readFile(files, environment))
  if (!file) return undefined
  const present = (job.input as BuildInput).settings
  const hasContainer = job.steps.some(({ name, state }) => name === CREATE && state === 'done')
  const applied = planApplying(present, file).settings
  const { name, lifetime } = present
  const settings = hasContainer
    ? { ...applied, platform: present.platform }
    : { ...file, file: file.name, name, lifetime }
  const changes = differencesOf(present, settings)
  if (changes.length === 0) return undefined
  const position = hasContainer ? findFirstChange(job, present, settings) : 0
  return { ...review(files, environment, { settings, changes, needsRebuild: [] }), position }
}

const findFirstChange = (
  job: Job,
  old: ResolvedEnvironment,
  wanted: ResolvedEnvironment,
): number => {
  const [before, after] = [scriptsOf(old), scriptsOf(wanted)]
  const changed = before.findIndex(
    (step, index) => !after[index] || identify(step, old) !== identify(after[index], wanted),
  )
  const positionOf = (title: string | undefined) =>
    job.steps.findIndex(({ name }) => name === title)
  // A new script runs after the last one that was there, and before the clean state is saved.
  const last = changed < 0 ? before.at(-1) : before[changed - 1]
  const position = last ? positionOf(last.title) + 1 : positionOf(before[0]?.title)
  const failed = job.steps.findIndex(({ state }) => state !== 'done' && state !== 'skipped')
  const cleanState = positionOf(SAVE_CLEAN_STATE)
  const isProvisioned = JSON.stringify(old.provision) === JSON.stringify(wanted.provision)
  return Math.min(position, failed, isProvisioned ? position : cleanState)
}
