/** Programs that tests start in processes of their own. */
import { join } from 'node:path'

export const programs = [
  'test/cli/writer.ts',
  'test/lib/safety/certificates/after-passkey.ts',
  'test/lib/assistant/memory/consolidation.ts',
  'test/support/worker.ts',
] as const

/** Names the folder of the built tests to them; absent when a test file is run by hand. */
export const BUILT = 'JARVIS_TEST_BUILT'

/** The arguments with which Node runs a program: as it was built by test/run.ts, else its source. */
export const argumentsOf = (program: (typeof programs)[number]): string[] => {
  const built = process.env[BUILT]
  return built ? [join(built, outputOf(program))] : ['--import', 'tsx', program]
}

/** Where the build puts a source, from its folder. */
export const outputOf = (source: string): string => source.replace(/\.ts$/, '.js')
