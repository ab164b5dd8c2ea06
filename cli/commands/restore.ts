/** `jarvis restore FILE`: puts a backup back, and keeps what it replaces beside it. */

import { join, resolve } from 'node:path'
import { loadConfig } from '../../lib/base/config/config.ts'
import { exists, inContainer, locate, placesOf } from '../../lib/base/config/locate.ts'
import { isOfDemo } from '../../lib/base/db/backup-files.ts'
import { lockFolder } from '../../lib/base/db/lock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { clean } from '../../lib/base/log.ts'
import { planRestore, type RestoreRequest } from '../../lib/startup/setup/restore.ts'
import type { Command } from '../command.ts'
import { exit, type Io } from '../io.ts'

export const command: Command = {
  usage: ['FILE [--overwrite-config]'],
  options: {
    'overwrite-config': {
      type: 'boolean',
      help: 'also replace a jarvis.yaml, tokens and keys that differ from those in the backup',
    },
  },
  words: 1,
  notes:
    'Stop the server first. The current database is kept as jarvis.db.replaced-N, other files as NAME.replaced.',
  async run(args, io) {
    const [word] = args.words
    if (!word) throw new AppError('invalid', 'Add the file of the backup: jarvis restore FILE.')
    const request = {
      file: resolve(io.cwd, word),
      root: io.root,
      given: givenSecrets(io),
      overwriteConfig: args.values['overwrite-config'] === true,
      howToOverwrite: 'with --overwrite-config',
    }
    const { data, configFile } = placesFor(request.file, io)
    const lock = await lockFolder(data, 'restore')
    try {
      const plan = await planRestore({ ...request, data, configFile })
      const { files, config, notes, warnings } = plan
      const [restored, kept = null] = [join(data, 'jarvis.db'), await plan.apply()]
      const lines = [
        `Restored: ${restored}`,
        ...notes,
        ...(kept ? [`The old database is kept: ${kept}`] : []),
        ...warnings,
      ]
      io.out(
        args.values.json
          ? JSON.stringify({ restored, kept, files, config: config ?? null, warnings })
          : lines.map(clean).join('\n'),
      )
    } finally {
      lock.release()
    }
    return exit.ok
  },
}

/**
 * Without a configuration, other commands use demo mode. On a new machine a backup must not end up there,
 * so only one that was made in demo mode does.
 */
const placesFor = (file: string, io: Io): Pick<RestoreRequest, 'data' | 'configFile'> => {
  const demo = locate({ ...io, env: { ...io.env, JARVIS_SETUP: undefined, JARVIS_LAB: '1' } })
  const real = placesOf(io)
  const { JARVIS_SETUP, JARVIS_LAB, JARVIS_CONFIG } = io.env
  // A container always names its configuration, and its set-up offers the demo.
  const offersDemo = inContainer(io.env) || (!JARVIS_CONFIG && !exists(real.config))
  // The command of a service sets `JARVIS_SETUP` until it is connected, also while it shows the demo.
  const isDemo =
    JARVIS_SETUP === '1'
      ? isOfDemo(file) && (JARVIS_LAB === '1' || locate(io).mode === 'lab')
      : JARVIS_LAB === '1' || (offersDemo && isOfDemo(file))
  return isDemo ? { data: demo.data } : { data: real.data, configFile: real.config }
}

/** A configuration that is missing or invalid gives none, and must not prevent a restore. */
const givenSecrets = (io: Io): string[] => {
  try {
    return loadConfig(io).secrets.given.map(({ name }) => name)
  } catch {
    return []
  }
}
