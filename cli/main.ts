/** Entry point; only the launcher imports it. */
import { runCommand } from './run.ts'
import { terminal } from './terminal.ts'

// Files of Jarvis hold secrets or their hashes: only this user may read them.
process.umask?.(0o077)
void runCommand(process.argv.slice(2), terminal()).then((code) => {
  // Flush standard output before the process exits: a pipe may still hold data.
  process.stdout.write('', () => process.exit(code))
})
