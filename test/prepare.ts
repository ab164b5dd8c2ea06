/**
 * Installs what the system tests need ahead of them, so that CI can do other work meanwhile.
 * With `--packages` only those of the distribution.
 */
import { installPackages, prepareMachine } from './support/packages.ts'
import { testFiles } from './support/sets.ts'

if (process.argv.includes('--packages')) installPackages(testFiles())
else await prepareMachine(testFiles())
