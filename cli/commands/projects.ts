/** `jarvis projects`: lists, searches and scans. */
import { setTimeout as sleep } from 'node:timers/promises'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import { type Args, type Command, textOf } from '../command.ts'
import { dataFolder } from '../data-folder.ts'
import { exit, type Io } from '../io.ts'
import { callServer } from '../socket.ts'
import type { ToolAnswer } from './tool.ts'

type Job = { id: number; state: string; text: string | null }

const POLL_MS = 500

export const command: Command = {
  usage: ['[--only STATE]', 'search WORD…', 'scan [--scan-only | --generate-only]'],
  options: {
    'scan-only': { type: 'boolean', help: 'update the registry, but not the context files' },
    'generate-only': { type: 'boolean', help: 'update the context files without a scan' },
    only: { type: 'string', value: 'STATE', help: 'uncommitted, unpushed, no-backup or gone' },
  },
  words: 9,
  notes: 'A scan runs in the server and continues if this command is interrupted.',
  run(args, io) {
    const [verb = 'search', ...words] = args.words
    if (verb === 'search') return search(words, args, io)
    if (verb === 'scan' && words.length === 0)
      return args.values['generate-only'] ? generate(args, io) : scan(args, io)
    throw new AppError('invalid', `There is no command "projects ${args.words.join(' ')}".`, {
      next: 'Use search or scan.',
    })
  },
}

const search = async (words: string[], args: Args, io: Io) => {
  const { json } = args.values
  const query = { q: words.join(' '), only: textOf(args, 'only'), as: json ? 'json' : 'text' }
  const answer = await callServer(dataFolder(io), 'GET', paths.projects(query))
  io.out(json ? JSON.stringify(answer, null, 2) : String(answer).trimEnd())
  return exit.ok
}

const generate = async (args: Args, io: Io) => {
  if (args.values['scan-only'])
    throw new AppError('invalid', 'Choose either --scan-only or --generate-only.')
  const { printAnswer, waitForAction } = await import('./tool.ts')
  const started = await callServer<ToolAnswer>(dataFolder(io), 'POST', paths.contextFiles(), {})
  const answer = await waitForAction(started, io)
  printAnswer(answer, args, io)
  return answer.state === 'done' ? exit.ok : exit.failure
}

const scan = async ({ values: { json, 'scan-only': scanOnly } }: Args, io: Io) => {
  const data = dataFolder(io)
  let job = await callServer<Job>(data, 'POST', paths.projectScan(), { scanOnly })
  if (!json) io.out(`Scanning as job ${job.id}. This can take some minutes.`)
  while (job.state === 'running') {
    await sleep(POLL_MS)
    job = await callServer<Job>(data, 'GET', paths.job(job.id, 'json'))
  }
  const text = () => callServer<string>(data, 'GET', paths.job(job.id, 'txt'))
  io.out(json ? JSON.stringify(job, null, 2) : (await text()).trimEnd())
  return job.state === 'done' ? exit.ok : exit.failure
}
