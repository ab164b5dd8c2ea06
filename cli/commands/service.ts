/** `jarvis service`: installs this program as a systemd service, or removes that. */
import { AppError } from '../../lib/base/errors.ts'
import type { Args, Command } from '../command.ts'
import { exit, type Io } from '../io.ts'
import { configFile, installService, removeService } from '../service/install.ts'
import { DATA, requireRootOnSystemd, SETTINGS } from '../service/layout.ts'

export const command: Command = {
  usage: ['install [--no-start]', 'remove [--purge] [--yes]'],
  options: {
    'no-start': { type: 'boolean', help: 'install it, but do not start it yet' },
    purge: { type: 'boolean', help: 'also delete data, configuration and the user jarvis' },
    yes: { type: 'boolean', help: 'purge without asking' },
  },
  words: 1,
  notes: 'Needs root. Afterwards the command jarvis works on the data of the service.',
  async run(args, io) {
    const [word] = args.words
    if (word !== 'install' && word !== 'remove')
      throw new AppError(
        'invalid',
        'Say what to do: jarvis service install, or jarvis service remove.',
      )
    requireRootOnSystemd(`service ${word}`)
    await (word === 'install' ? install(args, io) : remove(args, io))
    return exit.ok
  },
}

const install = async ({ values }: Args, io: Io): Promise<void> => {
  const ready = await installService(io, { start: !values['no-start'] })
  const config = configFile()
  if (values.json)
    return io.out(JSON.stringify({ version: io.version, data: DATA, config, ready: ready ?? null }))
  io.out(`Jarvis ${io.version} is installed. Data: ${DATA}. Configuration: ${config}`)
  io.out(ready ?? 'Start it with: systemctl start jarvis')
}

const remove = async ({ values }: Args, io: Io): Promise<void> => {
  const purge = values.purge === true
  if (purge && !values.yes) {
    const question = `Delete ${DATA} and ${SETTINGS}, with the backups in them? (yes/no)`
    if (!io.isTTY || !/^y(es)?$/i.test(await io.ask(question, 'no')))
      throw new AppError('conflict', 'Nothing was removed.', {
        next: 'Add --yes to delete the data.',
      })
  }
  removeService({ purge })
  const kept = purge ? [] : [DATA, SETTINGS]
  if (values.json) return io.out(JSON.stringify({ removed: true, kept }))
  io.out(
    `The service is removed.${purge ? '' : ` ${kept.join(' and ')} stay; --purge deletes them.`}`,
  )
  io.out(
    'Its users and tokens in Proxmox stay. To remove them, run this in its package: ./jarvis setup --remove --address NODE',
  )
}
