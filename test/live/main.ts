/** The process of `npm run test:real -- live`. */
import { terminal } from '../../cli/terminal.ts'
import { runLiveCommand } from './command.ts'

// The drill's data folder holds copies of the owner's tokens, so only this user may read it.
process.umask(0o077)
// npm runs a script in the folder of the package, but paths are meant from where it was called.
const io = { ...terminal(), cwd: process.env.INIT_CWD ?? process.cwd() }
const code = await runLiveCommand(process.argv.slice(2), io)
// A pipe may still hold output, which an immediate exit would lose.
process.stdout.write('', () => process.exit(code))
