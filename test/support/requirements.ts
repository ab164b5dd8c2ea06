/** What a test needs beyond Node. Where it is missing, the test is skipped and counted as such. */
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { suite, type Test } from 'uvu'

const find = (program: string): string | undefined => {
  const folders = program.startsWith('/') ? [''] : (process.env.PATH ?? '').split(delimiter)
  return folders.map((folder) => join(folder, program)).find((path) => existsSync(path))
}

/** Why a program or file, by its path or by its name in PATH, cannot be used; undefined if it is there. */
export const missing = (program: string): string | undefined =>
  find(program) ? undefined : `${program} is not installed`

/** The whole browser, if it is there. The variable CHROMIUM gives the path of another one. */
export const WHOLE_CHROMIUM =
  process.env.CHROMIUM ??
  find('chromium') ??
  find('chromium-browser') ??
  find('google-chrome') ??
  'chromium'

/** The headless shell has the same engine without the windows around it, and opens a page at half the cost. */
export const CHROMIUM = process.env.CHROMIUM ?? find('chromium-headless-shell') ?? WHOLE_CHROMIUM

/** Counts one test as skipped and says why. */
export const skip = (tests: Pick<Test, 'skip'>, name: string, reason: string): void => {
  tests.skip(name)
  console.log(`SKIPPED ${name}: ${reason}`)
}

/**
 * A suite that needs something. With a `reason` why it is not there, each test is counted as skipped,
 * and neither tests nor hooks run.
 */
export const suiteNeeding = <T>(name: string, reason: string | undefined, context?: T): Test<T> => {
  const tests = suite<T>(name, context)
  return reason ? skipping(tests, name, reason) : tests
}

/** The same suite for tests that need more than the others of it. */
export const skipping = <T>(tests: Test<T>, name: string, reason: string): Test<T> => {
  console.log(`SKIPPED ${name}: ${reason}`)
  const none = Object.assign(() => {}, { each: () => {} })
  return Object.assign(() => tests.skip(), {
    only: () => tests.skip(),
    skip: () => tests.skip(),
    before: none,
    after: none,
    run: () => tests.run(),
  })
}
