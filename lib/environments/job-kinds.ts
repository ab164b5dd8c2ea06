/** The jobs that work on an environment. */
import { keyOf } from '../base/keys.ts'
import { defineJob, type Job } from '../jobs/types.ts'
import { type DestroyInput, destroySteps } from './build/destroy-steps.ts'
import { resetSteps, stopSteps } from './build/power-steps.ts'
import type { BuildServices } from './build/services.ts'
import { type BuildInput, buildSteps, startSteps } from './build/steps.ts'
import { templateSteps } from './build/template-steps.ts'

export const targetOf = (name: string) => keyOf('environment', name)

/** An approval is for one use, so jobs that lose data are never continued after their end. */
export const whyNotContinued = ({ kind, title }: Job): string | undefined =>
  kind === 'environment-reset' || kind === 'environment-destroy'
    ? `${title} loses data, so it needs a new approval. Request it again.`
    : undefined

export const defineKinds = (services: BuildServices) => {
  const { store, clock } = services
  const kind = <Input extends BuildInput>(name: string, noun: string, stepsOf: typeof buildSteps) =>
    defineJob<Input>({
      kind: `environment-${name}`,
      target: ({ settings }) => targetOf(settings.name),
      title: ({ settings }) => `${noun} of ${settings.name}`,
      continuesAfterAbsence: name === 'build' || name === 'prepare',
      steps: (input) => stepsOf(services, input),
      whyNotContinued: (job) =>
        store.find((job.input as Input).id)
          ? whyNotContinued(job)
          : 'Its environment no longer exists.',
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
