/** The jobs that work on an environment. */

import type { FollowUp, Job, Left } from '../../base/job.ts'
import { keyOf } from '../../base/keys.ts'
import { defineJob, type JobStep } from '../../jobs/types.ts'
import { type ApplyInput, applySteps } from './build/apply-steps.ts'
import { type DestroyInput, destroySteps } from './build/destroy-steps.ts'
import { type ResetInput, resetSteps, stopSteps, windUpSaving } from './build/power-steps.ts'
import { CLOSE_PORTS, OPEN_PORTS } from './build/provision-scripts.ts'
import type { BuildServices } from './build/services.ts'
import { type BuildInput, buildSteps, closingSteps, startSteps } from './build/steps.ts'
import type { Environment, EnvironmentStore } from './build/store.ts'
import { templateSteps } from './build/template-steps.ts'
import type { ClosingInput } from './services/closing.ts'

export const targetOf = (name: string) => keyOf('environment', name)

/** An approval is for one use, so jobs that lose data are never continued after their end. */
export const whyNotContinued = ({ kind, title }: Job): string | undefined =>
  kind === 'environment-reset' || kind === 'environment-destroy'
    ? `${title} loses data, so it needs a new approval. Request it again.`
    : undefined

const HALFWAY: Record<string, string> = {
  build: 'stays, with an incomplete build',
  prepare: 'stays, with an incomplete build',
  apply: 'has only a part of the changes',
  reset: 'may be stopped, and may not be reset',
  destroy: 'may still exist',
}

const leftBy = (kind: string, environment: Environment | undefined): Left | undefined => {
  const state = HALFWAY[kind]
  if (!state || environment?.vmid === undefined) return undefined
  return { text: `Its container ${environment.vmid} ${state}.` }
}

/** The other jobs can be tried again, unless their file has changed. */
const requestAgain = (kind: string, { settings: { name } }: BuildInput): FollowUp | undefined => {
  if (kind === 'reset') return { text: 'Reset it again', tool: 'environment_reset', args: { name } }
  if (kind === 'apply')
    return { text: 'Apply the file again', tool: 'environment_apply', args: { name } }
  if (kind === 'build')
    return { text: 'Continue the build', tool: 'environment_retry', args: { name } }
  if (kind !== 'destroy') return undefined
  return { text: 'Delete it again', tool: 'environment_destroy', args: { name } }
}

/** The record follows the container, also if a later step has failed, or a person has skipped this one. */
const recordPorts = (store: EnvironmentStore, { steps, input }: Job): void => {
  const { id, settings, before } = input as BuildInput & Partial<ApplyInput>
  const step = steps.find(({ name }) => name === CLOSE_PORTS || name === OPEN_PORTS)
  if (step?.state === 'skipped') store.setClosedPorts(id, before?.closed_ports)
  if (step?.state !== 'done') return
  // Beside the former services, the empty record of opened ports would look like lost rules.
  const services = step.name === OPEN_PORTS ? settings.services : undefined
  store.setClosedPorts(id, settings.closed_ports, services)
}

type Others = {
  /** The ids of environments whose job is cancelled in order to delete them. */
  beingDeleted: ReadonlySet<string>
  /** Whether the file now says something else than the input of this build or application. */
  isOutdated(job: Job): boolean
}

export const defineKinds = (services: BuildServices, { beingDeleted, isOutdated }: Others) => {
  const { store, clock } = services
  const kind = <Input extends BuildInput>(
    name: string,
    noun: string,
    stepsOf: (services: BuildServices, input: Input) => JobStep<BuildInput>[],
  ) =>
    defineJob<Input>({
      kind: `environment-${name}`,
      target: ({ settings }) => targetOf(settings.name),
      title: ({ settings }) => `${noun} of ${settings.name}`,
      holds({ id }) {
        const { vmid, node } = store.find(id) ?? {}
        if (vmid === undefined || node === undefined) return { changes: [], needs: [] }
        return { changes: [keyOf('guest', vmid)], needs: [keyOf('node', node)] }
      },
      continuesAfterAbsence: name === 'build' || name === 'prepare',
      steps: (input) => stepsOf(services, input),
      whyNotContinued(job) {
        if (!store.find((job.input as Input).id)) return 'Its environment no longer exists.'
        return isOutdated(job)
          ? 'Its file has changed. Continue on the page of the environment, which reads the file again.'
          : whyNotContinued(job)
      },
      windUp: async (context) =>
        (await windUpSaving(services, context)) ?? leftBy(name, store.find(context.input.id)),
      // The warning about the open ports says why they could not be closed.
      reportsItself: ({ input }) => name === 'close-ports' || beingDeleted.has((input as Input).id),
      followUp: (job) =>
        name === 'build' && !isOutdated(job) ? undefined : requestAgain(name, job.input as Input),
      onEnd(job) {
        const { id, state, input } = job
        recordPorts(store, job)
        if ((input as ResetInput).saving) services.backups.work.end(id)
        if (state !== 'done' || name === 'close-ports') return
        const now = clock.now()
        const isBuilt = name === 'build' || name === 'prepare'
        store.change((input as Input).id, { usedAt: now, ...(isBuilt && { readyAt: now }) })
      },
    })
  return {
    build: kind('build', 'Build', buildSteps),
    prepare: kind('prepare', 'Preparation', templateSteps),
    apply: kind<ApplyInput>('apply', 'Change', applySteps),
    closePorts: kind<ClosingInput>('close-ports', 'Closing of the ports', closingSteps),
    start: kind('start', 'Start', startSteps),
    stop: kind('stop', 'Stop', stopSteps),
    reset: kind<ResetInput>('reset', 'Reset', resetSteps),
    destroy: kind<DestroyInput>('destroy', 'Deletion', destroySteps),
  }
}
