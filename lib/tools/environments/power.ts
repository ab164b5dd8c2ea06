/** Starts, stops and repairs environments, and moves the end of their lease. */

import * as z from 'zod'
import { stepTitle } from '../../base/display-names.ts'
import { parseDuration } from '../../base/input/values.ts'
import type { Environment } from '../../workspaces/environments/build/store.ts'
import { rereadForBuild } from '../../workspaces/environments/changed-file.ts'
import type { Environments } from '../../workspaces/environments/environments.ts'
import { whyNotContinued } from '../../workspaces/environments/job-kinds.ts'
import { listOpenPorts } from '../../workspaces/environments/services/closed-ports.ts'
import { describeLease } from '../../workspaces/environments/state.ts'
import { defineActionTool, type PreparedAction } from '../define-tool.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { reviewChanges } from './changed-file.ts'
import { lifetimeInput } from './create.ts'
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

export const environmentStart = defineActionTool({
  name: 'environment_start',
  title: 'Start an environment',
  description: 'Starts the container of an environment and runs its on_start scripts.',
  topic: 'environments',
  proof: 'a command runs in it over SSH',
  idempotent: true,
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'a started environment can be stopped again',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    // A lease counts as a runbook, because a person has approved it with its environment.
    exemptions: ['asking at level 3'],
  },
  words: {
    action: 'Start {label}',
    button: 'Start',
    event: 'start of',
    noun: 'Start',
    doing: 'being started',
  },
  tasks: [],
  input: () => z.strictObject({ name: nameInput }),
  key: ({ name }) => keyOfEnvironment(name),
  async prepare(context, { name }, onBehalfOf): Promise<PreparedAction> {
    const environments = environmentsOf(context)
    const environment = environments.named(name)
    const label = labelOf(environment)
    const { ref } = await environments.find(environment)
    return {
      label,
      targets: targetsOf(environment),
      fingerprint: fingerprintOf(environments, environment),
      plan: {
        before: `${label} exists.`,
        calls: [`POST /nodes/${ref.node}/lxc/${ref.vmid}/status/start`],
        expected: `${label} runs.`,
        undo: 'environment_stop',
      },
      whyNot: whyNotStarted(environment, context.clock.now()) ?? whyOpen(environments, environment),
      ...followJob(context, name, () => environments.start(environment, jobRequester(onBehalfOf))),
    }
  },
})

const whyNotStarted = (environment: Environment, now: number): string | undefined => {
  const { name, isTemplate, readyAt, endsAt, deletesAtEnd } = environment
  if (isTemplate) return `${name} is a template. Create an environment from its file.`
  if (readyAt === undefined) return `The build of ${name} is not complete. Continue it.`
  // One that is due for deletion is started to look for unpushed work.
  const isOver = endsAt !== undefined && endsAt <= now && !deletesAtEnd
  return isOver ? `The lease of ${name} has ended. Extend it first.` : undefined
}

const whyOpen = (environments: Environments, environment: Environment): string | undefined =>
  listOpenPorts(environment.settings).length > 0 && !environments.planClosing(environment).whyNot
    ? `${environment.name} could be reached around its login. Apply its file, which closes its ports and starts it.`
    : undefined

export const environmentStop = defineActionTool({
  name: 'environment_stop',
  title: 'Stop an environment',
  description: 'Shuts down the container of an environment. Its files stay.',
  topic: 'environments',
  proof: 'its container is stopped',
  idempotent: true,
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'a stopped environment can be started again',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    // Jarvis shuts down an environment whose ports he cannot close.
    exemptions: ['asking at level 3'],
  },
  words: {
    action: 'Stop {label}',
    button: 'Stop',
    event: 'stop of',
    noun: 'Stop',
    doing: 'being stopped',
  },
  tasks: [],
  input: () => z.strictObject({ name: nameInput }),
  key: ({ name }) => keyOfEnvironment(name),
  async prepare(context, { name }, onBehalfOf): Promise<PreparedAction> {
    const environments = environmentsOf(context)
    const environment = environments.named(name)
    const label = labelOf(environment)
    const { ref } = await environments.find(environment)
    return {
      label,
      targets: targetsOf(environment),
      fingerprint: fingerprintOf(environments, environment),
      plan: {
        before: `${label} exists.`,
        calls: [`POST /nodes/${ref.node}/lxc/${ref.vmid}/status/shutdown forceStop=1`],
        expected: `${label} is stopped.`,
        undo: 'environment_start',
        goes: 'Its running processes and terminals end',
      },
      whyNot: undefined,
      ...followJob(context, name, () => environments.stop(environment, jobRequester(onBehalfOf))),
    }
  },
})

export const environmentRetry = defineActionTool({
  name: 'environment_retry',
  title: 'Continue a build',
  description:
    'Resumes the last failed or cancelled job of an environment, from the failed step or from a named one. A build reads its file again.',
  topic: 'environments',
  proof: 'the job runs again',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'RED',
      when: 'if a changed part of the file is unreviewed or risky',
      reason: 'resumes steps that were allowed before',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: {
    action: 'Continue {label}',
    button: 'Continue',
    event: 'continuation of',
    noun: 'Continuation',
    doing: 'being continued',
    afterFailure: 'See its job.',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      name: nameInput,
      from: z.string().min(1).max(100).optional().meta({ description: 'Name of a step.' }),
    }),
  key: ({ name }) => keyOfEnvironment(name),
  async prepare(context, { name, from }, onBehalfOf): Promise<PreparedAction> {
    const environments = environmentsOf(context)
    const environment = environments.named(name)
    const label = labelOf(environment)
    const job = environments.jobToContinue(environment)
    const steps = job?.steps ?? []
    const hasFailed = job?.state === 'failed' || job?.state === 'cancelled'
    const isBuild = hasFailed && job.kind === 'environment-build'
    const reread = isBuild ? rereadForBuild(environments.files, environment, job) : undefined
    const review = reread && reviewChanges(context, environment, reread)
    const chosen = steps.findIndex((s) =>
      from ? s.name === from || s.title === from : s.state !== 'done' && s.state !== 'skipped',
    )
    const position = Math.max(0, Math.min(chosen, reread?.position ?? chosen))
    const start = () => {
      const by = jobRequester(onBehalfOf)
      if (!reread || chosen < 0) return environments.retry(environment, by, from)
      const continued = environments.retryWith(environment, by, reread.settings, position)
      environments.files.markReviewed(reread.unreviewed)
      return continued
    }
    return {
      label,
      targets: targetsOf(environment),
      minimum: review?.minimum,
      fingerprint: fingerprintOf(environments, environment) + (review?.fingerprint ?? ''),
      plan: {
        ...review?.plan,
        before: job ? `${job.title} is ${job.state}: ${job.text ?? ''}` : `${label} has no job.`,
        calls: steps.slice(position).map(stepTitle),
        expected: `${label} runs.`,
        undo: 'environment_destroy',
      },
      whyNot: hasFailed ? whyNotContinued(job) : `${label} has no failed job.`,
      ...followJob(context, name, start),
    }
  },
})

export const environmentExtend = defineActionTool({
  name: 'environment_extend',
  title: 'Extend an environment',
  description: 'Adds time to the lease of an environment.',
  topic: 'environments',
  proof: 'its lease ends later',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'an environment that stays longer can be deleted at any time',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['quorum'],
  },
  words: {
    action: 'Extend {label}',
    button: 'Extend',
    event: 'extension of',
    noun: 'Extension',
    doing: 'being extended',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      name: nameInput,
      lifetime: lifetimeInput.meta({ description: 'How much longer: 2h, 1d.' }),
    }),
  key: ({ name }) => keyOfEnvironment(name),
  async prepare(context, { name, lifetime }): Promise<PreparedAction> {
    const environments = environmentsOf(context)
    const environment = environments.named(name)
    const label = labelOf(environment)
    const { clock } = context
    const endsAt = Math.max(clock.now(), environment.endsAt ?? 0) + (parseDuration(lifetime) ?? 0)
    const lease = () =>
      `${label} ${describeLease(environments.named(name), clock.now()) ?? 'stays'}.`
    const before = environment.endsAt
    return {
      label,
      targets: targetsOf(environment),
      fingerprint: `${environment.id}|${before}`,
      plan: {
        before: lease(),
        calls: [],
        expected: `Its lease lasts ${lifetime} longer.`,
        undo: 'none',
        isHarmless: true,
      },
      whyNot:
        before === undefined
          ? `${label} has no lease; it stays until somebody deletes it.`
          : undefined,
      async run() {
        environments.extend(environment, endsAt)
        return { outcome: Promise.resolve({ result: 'ok' }) }
      },
      resume: async () => ({ result: 'ok' }),
      readBack: async () => ({
        asExpected: (environments.named(name).endsAt ?? 0) > (before ?? 0),
        text: lease(),
      }),
    }
  },
})
