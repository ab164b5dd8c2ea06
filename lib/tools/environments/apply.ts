/** Brings a built environment to its changed file. */
import * as z from 'zod'
import { seconds } from '../../base/clock.ts'
import type { Environment } from '../../workspaces/environments/build/store.ts'
import { type Reread, rereadForApply } from '../../workspaces/environments/changed-file.ts'
import { findNewScripts } from '../../workspaces/environments/files/applying.ts'
import { isOnlyPorts, type SettingDiff } from '../../workspaces/environments/files/differences.ts'
import {
  describePorts,
  listOpenPorts,
} from '../../workspaces/environments/services/closed-ports.ts'
import {
  defineActionTool,
  type OnBehalfOf,
  type PreparedAction,
  type ToolContext,
} from '../define-tool.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { reviewChanges } from './changed-file.ts'
import {
  environmentsOf,
  fingerprintOf,
  followJob,
  jobRequester,
  keyOfEnvironment,
  labelOf,
  nameInput,
  targetsOf,
} from './target.ts'

const whyNotApply = (
  context: ToolContext,
  environment: Environment,
  reread: Reread,
): string | undefined => {
  const { name, readyAt, isTemplate } = environment
  if (isTemplate) return `${name} is a template. Delete it, and prepare it again.`
  if (readyAt === undefined) return `The build of ${name} is not complete. Continue it instead.`
  const { changes, needsRebuild } = reread
  // The owner may have taken back what has failed. An apply without changes then ends that failure.
  const last = environmentsOf(context).jobToContinue(environment)
  const isHalfApplied = last?.kind === 'environment-apply' && last.state !== 'done'
  if (changes.length === 0 && !isHalfApplied)
    return describeRebuild(needsRebuild) ?? `${name} has all that its file says.`
  const run = context.claude?.list({ environment: name }).find(({ endedAt }) => !endedAt)
  const touchesContainer = changes.some(({ setting }) =>
    /^(platform|provision|on_start|access|claude\.(agent|version))/.test(setting),
  )
  return run && touchesContainer
    ? `Run ${run.id} works in ${name}. Wait for its end, or stop it.`
    : undefined
}

const describeRebuild = (differences: readonly SettingDiff[]): string | undefined => {
  const settings = [...new Set(differences.map(({ setting }) => setting))]
  if (settings.length === 0) return undefined
  const why = settings.includes('platform.disk') ? ' A disk cannot shrink.' : ''
  return `Only a new build can change ${settings.join(', ')}.${why}`
}

const prepareApply = (
  context: ToolContext,
  name: string,
  onBehalfOf: OnBehalfOf,
): PreparedAction => {
  const environments = environmentsOf(context)
  const environment = environments.named(name)
  const label = labelOf(environment)
  const reread = rereadForApply(environments.files, environment)
  const { settings, changes, needsRebuild } = reread
  const { fingerprint, plan } = reviewChanges(context, environment, reread)
  const scripts = findNewScripts(environment.settings, settings).map(({ title }) => title)
  const removes = changes.some(
    ({ setting, after }) => setting.startsWith('provision') && after === undefined,
  )
  const closing = listOpenPorts({ ...settings, closed_ports: environment.settings.closed_ports })
  const inUse = closing.filter((port) =>
    environment.settings.services.some((service) => String(service.port) === port),
  )
  const notes = [
    inUse.length > 0 && `Devices that use ${describePorts(inUse)} directly may lose their access`,
    describeRebuild(needsRebuild),
    removes &&
      'Packages, files and the results of scripts that you have removed from the file stay in the container',
  ]
  const permanent = [
    settings.platform.disk > environment.settings.platform.disk &&
      'The root disk cannot be made smaller again',
    scripts.length > 0 && 'Jarvis cannot undo what runs in the container',
  ]
  const start = () => {
    const job = environments.apply(environment, settings, jobRequester(onBehalfOf))
    environments.files.markReviewed(reread.unreviewed)
    return job
  }
  return {
    label,
    targets: targetsOf(environment),
    fingerprint: `${fingerprintOf(environments, environment)}|${fingerprint}`,
    plan: {
      ...plan,
      before: isOnlyPorts(changes)
        ? `The ports of ${name} do not fit its services.`
        : `The file of ${name} has changed.`,
      calls: scripts.map((title) => `in the container: ${title}`),
      expected: `${label} has the changes of its file.`,
      summary:
        scripts.length > 0
          ? 'Jarvis starts the container if it is off, and runs only what is new or changed.'
          : 'Nothing runs in the container.',
      undo: 'change the file back and apply it. That does not undo what a script has done',
      permanent: permanent.filter(Boolean).join('. ') || undefined,
      keepsData: true,
      warnings: [...plan.warnings!, ...notes.flatMap((note) => note || [])],
    },
    whyNot: whyNotApply(context, environment, reread),
    code: changes.length === 0 ? 'nothing-to-mend' : undefined,
    ...followJob(context, name, start, seconds(2)),
  }
}

export const environmentApply = defineActionTool({
  name: 'environment_apply',
  title: 'Apply the file of an environment',
  description:
    'Brings a built environment to its changed file: sizes, packages, files, services, and new or changed scripts. Its plan names what needs a new build. Needs approval.',
  topic: 'environments',
  proof: 'its job runs, and stores the settings at its end',
  rules: {
    tier: {
      lowest: 'RED',
      highest: 'RED',
      reason: 'it runs scripts in a container that holds work',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: {
    action: 'Apply the file of {label}',
    button: 'Apply',
    event: 'change of',
    noun: 'Change',
    doing: 'being changed',
    afterFailure: 'See its job.',
  },
  tasks: [],
  input: () => z.strictObject({ name: nameInput }),
  key: ({ name }) => keyOfEnvironment(name),
  prepare: async (context, { name }, onBehalfOf) => prepareApply(context, name, onBehalfOf),
})
