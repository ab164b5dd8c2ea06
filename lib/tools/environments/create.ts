import { createHash } from 'node:crypto'
import * as z from 'zod'
import { seconds } from '../../base/clock.ts'
import { dateTime, duration } from '../../base/format.ts'
import { parseDuration } from '../../base/input/values.ts'
import type { TierRule } from '../../safety/tiers.ts'
import { templateSettingsOf } from '../../workspaces/environments/build/template-steps.ts'
import type { BuildOptions, Environments } from '../../workspaces/environments/environments.ts'
import type { EnvironmentFileChange } from '../../workspaces/environments/files/environment-files.ts'
import {
  type RedPart,
  redPartsOf,
  secretPartsOf,
  unreviewedPart,
} from '../../workspaces/environments/files/red-parts.ts'
import type { ResolvedEnvironment } from '../../workspaces/environments/files/schema.ts'
import {
  defineActionTool,
  type Listing,
  type OnBehalfOf,
  type PreparedAction,
  type ToolContext,
} from '../define-tool.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { keyOfFile } from './files.ts'
import { changeListing, scriptListings } from './listings.ts'
import { environmentsOf, followJob, jobRequester, keyOfEnvironment, nameInput } from './target.ts'

export const fileInput = nameInput.meta({
  description: 'Name of the environment file, such as scratch. See environment_list.',
})
export const lifetimeInput = z
  .string()
  .refine((typed) => parseDuration(typed) !== undefined, 'expected a duration such as 2h or 3d')
  .meta({ description: 'How long it is needed: 2h, 3d. Default: what its file says.' })

/** What a caller can change about a file. */
export const changesInput = {
  name: nameInput
    .optional()
    .meta({ description: 'Name of the new environment. Default: the file.' }),
  lifetime: lifetimeInput.optional(),
}
type Wanted = { file: string; name?: string | undefined; lifetime?: string | undefined }

/** Throws `not-found`, and `invalid` if the file has mistakes. */
export const wantedFrom = (
  { files }: Pick<Environments, 'files'>,
  { file, name, lifetime, text }: Wanted & { text?: string | undefined },
): ResolvedEnvironment => {
  const settings = files.resolve(file, text)
  return { ...settings, file, name: name ?? settings.name, ...(lifetime && { lifetime }) }
}

/** A build is the start of a job, which takes minutes. Only a failure at once is worth waiting for. */
const WAIT_MS = seconds(2)

export const environmentCreate = defineActionTool({
  name: 'environment_create',
  title: 'Create an environment',
  description:
    'Creates a container from an environment file and provisions it. environment_list shows the progress of the build.',
  topic: 'environments',
  proof:
    'the build runs as a job, which proves an SSH login before the environment counts as running',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'RED',
      when: 'if a part of the file is unreviewed or risky',
      reason: 'a new container can be deleted again',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: {
    action: 'Create {label}',
    button: 'Create',
    event: 'creation of',
    noun: 'Creation',
    doing: 'being created',
    afterFailure: 'See its build.',
  },
  tasks: [],
  input: () => z.strictObject({ file: fileInput, ...changesInput }),
  key: ({ file, name = file }) => keyOfEnvironment(name),
  prepare: async (context, args, onBehalfOf) =>
    prepareBuild(context, wantedFrom(environmentsOf(context), args), onBehalfOf),
})

const templateNameOf = (file: string) => `${file.slice(0, 31)}-template`

export const environmentPrepare = defineActionTool({
  name: 'environment_prepare',
  title: 'Prepare a template',
  description:
    'Builds an environment file once and keeps the result as a template. Later builds of the file are linked clones and take seconds.',
  topic: 'environments',
  // Pages offer it; models have enough tools.
  proof: 'the build runs as a job, which ends when Proxmox lists the container as a template',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'RED',
      when: 'if a part of the file is unreviewed or risky',
      reason: 'a new template can be deleted again',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: {
    action: 'Prepare {label}',
    button: 'Prepare',
    event: 'preparation of',
    noun: 'Preparation',
    doing: 'being prepared',
    afterFailure: 'See its build.',
  },
  tasks: [],
  input: () => z.strictObject({ file: fileInput, name: changesInput.name }),
  key: ({ file, name = templateNameOf(file) }) => keyOfEnvironment(name),
  async prepare(context, { file, name = templateNameOf(file) }, onBehalfOf) {
    const settings = templateSettingsOf(wantedFrom(environmentsOf(context), { file, name }))
    return prepareBuild(context, settings, onBehalfOf, { isTemplate: true })
  },
})

const prepareBuild = async (
  context: ToolContext,
  settings: ResolvedEnvironment,
  onBehalfOf: OnBehalfOf,
  options: BuildOptions = {},
): Promise<PreparedAction> => {
  const environments = environmentsOf(context)
  const { name, file = name, parents } = settings
  // Before anything is awaited, so that these are the texts that the settings were read from.
  const changes = environments.files.unreviewed({ name: file, parents })
  const plan = await environments.plan(settings, options)
  const { node, storage } = plan.placement
  const isChosenLater = [settings.platform.node, settings.platform.storage].includes('auto')
  const redParts = redPartsOf(settings, environments.isScriptApproved)
  const start = () => {
    const job = environments.create(settings, jobRequester(onBehalfOf), options)
    // With changes the build is RED, so a person has confirmed the card that shows them.
    environments.files.markReviewed(changes)
    return job
  }
  return {
    label: name,
    // It touches no guest that exists.
    targets: [],
    minimum: minimumFor([...changes.map(unreviewedPart), ...redParts]),
    fingerprint: createHash('sha256')
      .update(JSON.stringify([settings, changes]))
      .digest('hex'),
    plan: {
      before: `There is no environment ${name}.`,
      calls: [...plan.calls, ...plan.scripts.map((script) => `in the container: ${script}`)],
      expected: `${name} ${options.isTemplate ? 'is a template' : 'runs'} on ${node}, with its disk on ${storage}.${isChosenLater ? CHOSEN_LATER : ''}`,
      undo: 'environment_destroy',
      goes: endOf(settings, context.clock.now()),
      stays: 'All other guests',
      ...(secretPartsOf(settings).length > 0 && { needsAdmin: true }),
      listings: [
        ...changes.map((change) => unreviewedListing(context, change)),
        ...scriptListings(settings),
      ],
      checked: ['its name is free'],
      warnings: redParts.map(({ setting, reason }) => `${setting}: ${reason}`),
    },
    whyNot: undefined,
    ...followJob(context, name, start, WAIT_MS),
  }
}

/** Free memory and space keep changing, so they cannot be part of the fingerprint. */
const CHOSEN_LATER =
  ' Where its file says auto, the build takes the place with the most room at its start.'

export const unreviewedListing = (
  { actions }: ToolContext,
  change: EnvironmentFileChange,
): Listing => {
  const last = actions.latestOn(keyOfFile(change.name))
  // A person who saved the file afterwards is not the author of what is in question.
  const author = last?.askedBy ?? (last?.whoKind === 'machine' && last.who)
  const origin =
    author && last?.state === 'done'
      ? ` The last change is from ${author}, ${dateTime(last.startedAt, 'UTC')} UTC.`
      : ''
  return {
    ...changeListing(change),
    why: `No person has reviewed what a token or a model changed in ${change.name}.yaml.${origin}`,
  }
}

/** What its lease does without another question. */
const endOf = (
  { name, lifetime, at_end: atEnd }: ResolvedEnvironment,
  now: number,
): string | undefined => {
  const ms = lifetime && parseDuration(lifetime)
  if (!ms) return undefined
  const after = `${duration(ms / 1000)} after its creation (${dateTime(now + ms, 'UTC')} UTC)`
  return atEnd === 'delete'
    ? `${name} with everything in it, ${after}, unless it is in use or extended`
    : `Nothing; ${name} is stopped ${after}`
}

export const minimumFor = (parts: RedPart[]): TierRule | undefined =>
  parts.length > 0
    ? { tier: 'RED', reason: parts.map(({ reason }) => reason).join('; ') }
    : undefined
