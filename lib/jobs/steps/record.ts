/** What the steps of one kind of job store, under names and types that the compiler checks. */
import { memoryOf, once } from './step.ts'
import type { Step } from './types.ts'

export type JobRecord<Fields> = {
  /** Stores a field with the step that runs. */
  set<K extends keyof Fields & string>(step: Step, name: K, value: Fields[K] | undefined): void
  /** What the step that runs has stored, also before a restart. */
  get<K extends keyof Fields & string>(step: Step, name: K): Fields[K] | undefined
  /** Does the work unless an earlier attempt of the step has stored the field. */
  once<K extends keyof Fields & string>(
    step: Step,
    name: K,
    work: () => Promise<Fields[K]>,
  ): Promise<Fields[K]>
  /** What the step of that name has stored. */
  of(job: Pick<Step, 'savedBy'>, step: string): Partial<Fields>
}

/** Stored jobs go on by the names of the fields, so those never change. */
export const defineRecord = <Fields>(): JobRecord<Fields> => ({
  set: (step, name, value) => memoryOf(step, name).set(value),
  get: (step, name) => memoryOf<Fields[typeof name]>(step, name).get(),
  once,
  of: ({ savedBy }, step) => savedBy(step) ?? {},
})
