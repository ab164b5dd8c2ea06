/** `jarvis environments`: lists environments, plans and builds them, and acts on them by their tools. */

import { existsSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { AppError } from '../../lib/base/errors.ts'
import { readYamlText, stemOf } from '../../lib/base/input/yaml-folder.ts'
import { clean } from '../../lib/base/log.ts'
import { nearest } from '../../lib/base/suggest.ts'
import { paths } from '../../lib/base/urls.ts'
import { type Args, type Command, numberOf, textOf } from '../command.ts'
import { dataFolder } from '../data-folder.ts'
import { exit, type Io } from '../io.ts'
import { callServer } from '../socket.ts'
import { cleanLines, printAnswer, type ToolAnswer, waitForAction } from './tool.ts'

const verbs = [
  'plan',
  'create',
  'prepare',
  'adopt',
  'apply',
  'start',
  'stop',
  'reset',
  'retry',
  'extend',
  'destroy',
  'forget',
]

export const command: Command = {
  usage: [
    '[list]',
    'plan|create FILE [--name NAME] [--lifetime 2h]',
    'plan PATH.yaml',
    'prepare FILE',
    'apply|start|stop|reset|forget NAME',
    'retry NAME [--from STEP]',
    'destroy NAME [--backups delete]',
    'adopt NAME --vmid N',
    'extend NAME --lifetime 1d',
  ],
  options: {
    name: { type: 'string', value: 'NAME', help: 'name of the new environment, if not the file' },
    lifetime: { type: 'string', value: 'TIME', help: 'length of the lease: 2h, 3d' },
    from: { type: 'string', value: 'STEP', help: 'repeat the job from this step on' },
    backups: { type: 'string', value: 'WHAT', help: 'keep (default) or delete its backups' },
    vmid: { type: 'string', value: 'N', help: 'the container to adopt' },
  },
  words: 2,
  notes: [
    'plan prints the exact calls and changes nothing. create returns once the build runs.',
    'prepare keeps a build as a template, so that later ones take seconds.',
    'Exit code: 0 done · 1 refused, failed or waiting for approval · 2 wrong arguments · 3 no server.',
  ].join('\n'),
  async run(args, io) {
    const [verb = 'list', name] = args.words
    if (verb === 'list' && name === undefined) return list(args, io)
    if (!verbs.includes(verb)) throw unknownVerb(verb)
    if (name === undefined)
      throw new AppError('invalid', `${verb} needs a name.`, {
        next: 'To see them: jarvis environments',
      })
    const request = { tool: `environment_${verb}`, args: argumentsFor(verb, name, args, io) }
    const answer = await callServer<ToolAnswer>(dataFolder(io), 'POST', paths.execute(), request)
    return printAnswer(await waitForAction(answer, io), args, io)
  },
}

const list = async ({ values }: Args, io: Io): Promise<number> => {
  const get = <T>(as: string) =>
    callServer<T>(dataFolder(io), 'GET', `${paths.environments()}?as=${as}`)
  if (values.json) io.out(JSON.stringify(await get('json'), null, 2))
  else io.out(cleanLines(await get<string>('text')).trimEnd())
  return exit.ok
}

/** Files become environments; everything else has one already. */
const argumentsFor = (verb: string, word: string, args: Args, io: Io) => ({
  ...(['plan', 'create', 'prepare'].includes(verb)
    ? { ...fileFor(verb, word, io), name: textOf(args, 'name') }
    : { name: word }),
  lifetime: textOf(args, 'lifetime'),
  from: textOf(args, 'from'),
  backups: textOf(args, 'backups'),
  vmid: numberOf(args, 'vmid', 100, 999_999_999),
})

/** A word with a slash, or the name of a YAML file in the current folder, is a path. */
const fileFor = (verb: string, word: string, io: Io): { file: string; text?: string } => {
  const file = stemOf(basename(word)).toLowerCase()
  const path = resolve(io.cwd, word)
  if (!word.includes('/') && (stemOf(word) === word || !existsSync(path))) return { file }
  if (verb !== 'plan')
    throw new AppError('invalid', `${verb} takes the name of a file that Jarvis has, not a path.`, {
      next: `Copy it to ${join(dataFolder(io), 'environments')}, then: jarvis environments ${verb} ${clean(file)}`,
    })
  const { value: text, why } = readYamlText(path)
  if (text === undefined) throw new AppError('invalid', `${clean(path)} ${why}.`)
  // Its name is that of the environment, which has stricter rules than a file.
  return {
    file:
      file
        .match(/[a-z0-9]+/g)
        ?.join('-')
        .slice(0, 40)
        .replace(/-$/, '') ?? 'new',
    text,
  }
}

const unknownVerb = (verb: string): AppError => {
  const meant = nearest(verb, verbs)
  return new AppError('invalid', `"${clean(verb)}" is not a command for environments.`, {
    next: meant ? `Did you mean ${meant}?` : `Use list, ${verbs.join(', ')}.`,
  })
}
