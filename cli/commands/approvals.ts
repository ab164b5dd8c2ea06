/**
 * `jarvis approvals`: lists, shows, approves and denies requests. Reading needs only a shell on the
 * host. Deciding needs a terminal and the account's password, so that no agent can approve its own
 * request.
 */
import { AppError } from '../../lib/base/errors.ts'
import { clean } from '../../lib/base/log.ts'
import { paths } from '../../lib/base/urls.ts'
import { type Args, type Command, textOf } from '../command.ts'
import { dataFolder } from '../data-folder.ts'
import { exit, type Io } from '../io.ts'
import { callServer } from '../socket.ts'
import { cleanLines, printAnswer, type ToolAnswer, waitForAction } from './tool.ts'

export const command: Command = {
  usage: ['[list]', 'show ID', 'approve ID [--account NAME]', 'deny ID [--account NAME]'],
  options: {
    account: { type: 'string', value: 'NAME', help: 'which account, if there are several' },
  },
  words: 2,
  notes: [
    'approve and deny ask for your password and need a terminal, not a pipe or a file. approve shows',
    'the current state of the request. If it cannot be undone, you confirm by typing the number of its target.',
    'Exit code: 0 done, or nothing is waiting (list) · 1 requests are waiting (list), refused, failed ·',
    '           2 wrong arguments · 3 no server.',
  ].join('\n'),
  async run(args, io) {
    const [verb = 'list', id] = args.words
    if (verb === 'list' && id === undefined) return list(args, io)
    if (verb === 'show') return show(parseId(id, verb), args, io)
    if (verb === 'approve') return approve(parseId(id, verb), args, io)
    if (verb === 'deny') return deny(parseId(id, verb), args, io)
    throw new AppError('invalid', `"${clean(verb)}" is not an approvals command.`, {
      next: 'Use list, show ID, approve ID or deny ID.',
    })
  },
}

const parseId = (text: string | undefined, verb: string): number => {
  if (text !== undefined && /^[1-9]\d{0,14}$/.test(text)) return Number(text)
  throw new AppError('invalid', 'Which request?', {
    next: `Add its number: jarvis approvals ${verb} 7. To see the numbers: jarvis approvals`,
  })
}

type ApprovalList = { waiting: unknown[] }
type Card = { state: string; outcome: { text: string } | null; replacedBy: { id: number } | null }

const list = async ({ values }: Args, io: Io): Promise<number> => {
  const data = dataFolder(io)
  const all = await callServer<ApprovalList>(data, 'GET', paths.approvalsAs('json'))
  if (values.json) io.out(JSON.stringify(all, null, 2))
  else io.out(cleanLines(await callServer<string>(data, 'GET', paths.approvalsAs('txt'))).trimEnd())
  return all.waiting.length === 0 ? exit.ok : exit.failure
}

const show = async (id: number, { values }: Args, io: Io): Promise<number> => {
  if (values.json) io.out(JSON.stringify(await cardOf(io, id), null, 2))
  else io.out(await cardText(io, id))
  return exit.ok
}

const cardOf = (io: Io, id: number) => callServer<Card>(dataFolder(io), 'GET', paths.approval(id))

const cardText = async (io: Io, id: number) =>
  cleanLines(await callServer<string>(dataFolder(io), 'GET', paths.approval(id, 'text'))).trimEnd()

type OpenedApproval = {
  /** Another number than the one that was opened if the plan has changed. */
  id: number
  session: string
  nonce: string
  hash: string
  typed: string | null
  seconds: number
}

const approve = async (id: number, args: Args, io: Io): Promise<number> => {
  const current = (await cardOf(io, id)).replacedBy?.id ?? id
  const answer = await review(current, await authenticate(current, args, io), io)
  return printAnswer(await waitForAction(answer, io), args, io)
}

/** Shows the card and confirms it. If its plan changes meanwhile, it shows the new one and asks again. */
const review = async (asked: number, proof: object, io: Io): Promise<ToolAnswer> => {
  const post = <T>(path: string, more: object = {}) =>
    callServer<T>(dataFolder(io), 'POST', `/local/approvals/${path}`, { ...proof, ...more })
  const { id, typed: wanted, seconds, ...armed } = await post<OpenedApproval>(`${asked}/open`)
  io.err(await cardText(io, id))
  io.err(`You have ${seconds} s to confirm.`)
  const typed = (
    await io.ask(wanted === null ? 'Type yes to approve:' : `Type ${wanted} to approve:`)
  ).trim()
  if (typed !== (wanted ?? 'yes'))
    throw new AppError('conflict', 'Not approved: the text does not match.', {
      next: 'The request is still open.',
    })
  try {
    return await post<ToolAnswer>(`${id}/confirm`, wanted === null ? armed : { ...armed, typed })
  } catch (thrown) {
    const { replacedBy } = await cardOf(io, id)
    if (!replacedBy) throw thrown
    return review(replacedBy.id, proof, io)
  }
}

const deny = async (id: number, args: Args, io: Io): Promise<number> => {
  const proof = await authenticate(id, args, io)
  await callServer(dataFolder(io), 'POST', `/local/approvals/${id}/deny`, proof)
  const card = await cardOf(io, id)
  io.out(args.values.json ? JSON.stringify(card) : cleanLines(card.outcome?.text ?? 'Denied.'))
  return exit.ok
}

/** Checks that the request is still open before it asks for the password. */
const authenticate = async (id: number, args: Args, io: Io) => {
  if (!io.isTTY)
    throw new AppError('forbidden', 'Requests can only be decided by a person at a terminal.', {
      next: `Run it on a terminal, or decide in the browser: ${paths.approval(id)}.`,
    })
  const { state, outcome } = await cardOf(io, id)
  if (state !== 'open')
    throw new AppError('conflict', clean(outcome?.text ?? 'This request is closed.'), {
      next: 'There is nothing left to decide.',
    })
  const name = textOf(args, 'account')
  const password = await io.askHidden(`Password${name ? ` for ${clean(name)}` : ''}:`)
  return { password, ...(name && { name }) }
}
