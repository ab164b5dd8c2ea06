/** The files of each command. The launcher starts the bundle only if none of them has changed since the build. */
import { basename } from 'node:path'

const MAIN = 'cli/main.ts'
/** Imports every command, but runs only one. */
const TABLE = 'cli/commands.ts'

/**
 * Paths by command, also for `help` and for `all` commands. `imports` has the modules that each
 * module imports, at once or later. `always` are further files for every list.
 */
export const sourceLists = (imports: ReadonlyMap<string, string[]>, always: string[]) => {
  const reachedFrom = (...modules: string[]) => {
    const reached = new Set(modules)
    for (const module of reached)
      if (module !== TABLE) for (const next of imports.get(module)!) reached.add(next)
    return [...always, ...reached]
  }
  const lists = new Map([
    ['help', reachedFrom(MAIN)],
    ['all', reachedFrom(...imports.keys())],
  ])
  for (const command of imports.get(TABLE)!)
    lists.set(basename(command, '.ts'), reachedFrom(MAIN, command))
  return lists
}
