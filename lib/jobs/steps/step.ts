/** Steps that can be repeated at any point, and what they remember for that. */
import { hours } from '../../base/clock.ts'
import type { JobStep } from '../types.ts'
import type { Step } from './types.ts'

/** `more`: its title and phase. */
export const repeatable = <Input>(
  name: string,
  run: JobStep<Input>['run'],
  more: Pick<JobStep<Input>, 'title' | 'phase'> = {},
): JobStep<Input> => ({ name, run, timeoutMs: hours(24), isDone: () => false, ...more })

/** `saved` of a step is what it had saved when its attempt began. */
const savedSince = new WeakMap<Step, Record<string, unknown>>()

/** A named part of what a step has saved, so that building blocks can share the step. */
export const memoryOf = <T>(step: Step, name: string) => {
  const all = () => savedSince.get(step) ?? ((step.saved ?? {}) as Record<string, unknown>)
  return {
    get: () => all()[name] as T | undefined,
    set(value: T): void {
      savedSince.set(step, { ...all(), [name]: value })
      step.save(all())
    },
  }
}

/** Does the work unless an earlier attempt of the step has stored its result. */
export const once = async <T>(step: Step, name: string, work: () => Promise<T>): Promise<T> => {
  const memory = memoryOf<T>(step, name)
  if (memory.get() === undefined) memory.set(await work())
  return memory.get()!
}

/** What another step has stored with `memoryOf` or `once`. */
export const recall = <T>(
  { savedBy }: Pick<Step, 'savedBy'>,
  step: string,
  name: string,
): T | undefined => (savedBy(step) as Record<string, T> | undefined)?.[name]
