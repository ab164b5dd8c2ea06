/** uvu as the built tests get it. By itself it drops the error of a `before` hook without a word. */
import { suite as plainSuite, type Test } from 'uvu'

export const suite = <T>(name?: string, context?: T): Test<T> => {
  const tests = plainSuite<T>(name, context)
  const { before } = tests
  const telling = (hook: Parameters<typeof before>[0]) =>
    before(async (state) => {
      try {
        await hook(state)
      } catch (error) {
        console.log(`\nThe before hook failed: ${(error as Error)?.stack ?? error}`)
        throw error
      }
    })
  return Object.assign(tests, { before: Object.assign(telling, { each: before.each }) })
}

export const test = suite()
