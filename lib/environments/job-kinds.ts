/** The jobs that work on an environment. */
import { keyOf } from '../base/keys.ts'
import { defineJob, type FollowUp, type Job, type Left } from '../jobs/types.ts'
import { type DestroyInput, destroySteps } from './build/destroy-steps.ts'
import { resetSteps, stopSteps } from './build/power-steps.ts'
import type { BuildServices } from './build/services.ts'
import { type BuildInput, buildSteps, startSteps } from './build/steps.ts'
import type { Environment } from './build/store.ts'
import { templateSteps } from './build/template-steps.ts'

export const targetOf = (name: string) => keyOf('environment', name)

/** An approval is for one use, so jobs that lose data are never continued after their end. */
export const whyNotContinued = ({ kind, title }: Job): string | undefined =>
  kind === 'environment-reset' || kind === 'environment-destroy'
    ? `${title} loses data, so it needs a new approval. Request it again.`
    : undefined

const HALFWAY: Record<string, string> = {
  build: 'stays, with an incomplete build',
  prepare: 'stays, with an incomplete build',
  reset: 'may be stopped, and may not be reset',
  destroy: 'may still exist',
}

const leftBy = (kind: string, environment: Environment | undefined): Left | undefined => {
  const state = HALFWAY[kind]
  if (!state || environment?.vmid === undefined) return undefined
  return { text: `Its container ${environment.vmid} ${state}.` }
}

/** The other jobs can be tried again. */
const requestAgain = (kind: string, { settings: { name } }: BuildInput): FollowUp | undefined => {
  if (kind === 'reset') return { text: 'Reset it again', tool: 'environment_reset', args: { name } }
  if (kind !== 'destroy') return undefined
  return { text: 'Delete it again', tool: 'environment_destroy', args: { name } }
}

/** `beingDeleted`: the ids of environments whose job is cancelled in order to delete them. */
export const defineKinds = (services: BuildServices, beingDeleted: ReadonlySet<string>) => {
  const { store, clock } = services
  const kind = <Input extends BuildInput>(name: string, noun: string, stepsOf: typeof buildSteps) =>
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
      whyNotContinued: (job) =>
        store.find((job.input as Input).id)
          ? whyNotContinued(job)
          : 'Its environment no longer exists.',
      windUp: async ({ input }) => leftBy(name, store.find(input.id)),
      reportsItself: ({ input }) => beingDeleted.has((input as Input).id),
      followUp: (job) => requestAgain(name, job.input as Input),
      onEnd({ state, input }) {
        if (state !== 'done') return
        const now = clock.now()
        const isBuilt = name === 'build' || name === 'prepare'
        store.change((input as Input).id, { usedAt: now, ...(isBuilt && { readyAt: now }) })
      },
    })
  return {
    build: kind('build', 'Build', buildSteps),
    prepare: kind('prepare', 'Preparation', templateSteps),
    start: kind('start', 'Start', startSteps),
    stop: kind('stop', 'Stop', stopSteps),
    reset: kind('reset', 'Reset', resetSteps),
    destroy: kind<DestroyInput>('destroy', 'Deletion', destroySteps),
  }
}
