/** `jarvis update PACKAGE`: updates the service, and goes back if the new version does not work. */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { versionWithCommit } from '../../lib/base/config/build.ts'
import { inContainer, isPackage } from '../../lib/base/config/locate.ts'
import { AppError } from '../../lib/base/errors.ts'
import type { Command } from '../command.ts'
import { exit } from '../io.ts'
import { CURRENT, requireRootOnSystemd } from '../service/layout.ts'
import { BACKUP, beginUpdate, finishUpdate, outcomeOfUpdate } from '../service/update.ts'
import { versionIn } from '../service/versions.ts'

export const command: Command = {
  usage: ['PACKAGE'],
  options: { finish: { type: 'boolean', help: 'only for jarvis-update.service' } },
  words: 1,
  notes:
    'PACKAGE is a file from npm pack, or its address. Jarvis backs up, switches, checks the new version, and rolls back to the old version and data if that fails.',
  async run({ words: [source], values }, io) {
    if (inContainer(io.env))
      throw new AppError(
        'conflict',
        'Jarvis runs in a container, so it is updated with a new image.',
        {
          next: 'Make a backup, put the compose.yaml of the new release in place of yours, and run on the host: docker compose up -d. In a checkout, run instead: git pull && docker compose up -d --build. Add -f FILE if you started it with another Compose file. Without Compose, replace the container.',
        },
      )
    if (!source && !values.finish)
      throw new AppError('invalid', 'Add the package file or its address: jarvis update PACKAGE.')
    if (!existsSync(CURRENT))
      throw new AppError('conflict', 'Jarvis is not installed as a service here.', {
        next: `Make a backup, then run: ${isPackage(io.root) ? 'npm install -g PACKAGE' : 'git pull && npm ci'}`,
      })
    requireRootOnSystemd('update PACKAGE')
    if (!source) return finishUpdate(io.clock, io.err).then(() => exit.ok)
    const begun = await beginUpdate(/^https?:\/\//.test(source) ? source : resolve(io.cwd, source))
    const [from, to] = [versionIn(begun.from), versionIn(begun.to)]
    io.err(
      `Updating from ${versionWithCommit(from, begun.from)} to ${versionWithCommit(to, begun.to)}. It continues if this terminal is closed.`,
    )
    const { step, why } = await outcomeOfUpdate(io.clock)
    if (step !== 'updated')
      throw new AppError('failed', `Not updated to ${to}. ${why}`, {
        next: `Version ${from} is in place. More: journalctl -u jarvis -u jarvis-update`,
      })
    const done = `Updated to ${to}. The backup from before is ${BACKUP}`
    io.out(values.json ? JSON.stringify({ from, to, backup: BACKUP }) : done)
    return exit.ok
  },
}
