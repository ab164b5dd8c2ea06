/**
 * uvu as the built tests get it. By itself it drops the error of a `before` or `after` hook without a word,
 * and ends a suite silently at an error whose `details` are no text, as those of an AppError.
 */
import { suite as plainSuite, type Test } from 'uvu'
import { clues, withClues } from './failures.ts'

type Work<T> = Parameters<Test<T>['before']>[0]

const printable =
  <T>(work: Work<T>): Work<T> =>
  async (state) => {
    try {
      await work(state)
    } catch (error) {
      if (error instanceof Error && typeof (error as { details?: unknown }).details !== 'object')
        throw withClues(error)
      const { message = String(error), stack } = Object(error)
      throw withClues(Object.assign(new Error(message), stack && { stack }))
    }
  }

const telling =
  <T>(work: Work<T>): Work<T> =>
  async (state) => {
    try {
      await work(state)
    } catch (error) {
      console.log(`\nA hook failed: ${(error as Error)?.stack ?? error}`)
      throw error
    }
  }

const forgetting =
  <T>(work: Work<T>): Work<T> =>
  async (state) => {
    try {
      await work(state)
    } finally {
      clues.clear()
    }
  }

export const suite = <T>(name?: string, context?: T): Test<T> => {
  const plain = plainSuite<T>(name, context)
  const hook = (add: Test<T>['before']) =>
    Object.assign((work: Work<T>) => add(telling(work)), {
      each: (work: Work<T>) => add.each(telling(printable(work))),
    })
  const test = (title: string, work: Work<T>) => plain(title, forgetting(printable(work)))
  return Object.assign(test, plain, {
    before: hook(plain.before),
    after: hook(plain.after),
  })
}

export const test = suite()
