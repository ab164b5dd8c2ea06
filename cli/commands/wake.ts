/**
 * `jarvis wake`: shows which nodes are on, and wakes one or all. The server sends the magic
 * packets.
 */
import { minutes, seconds, sleep } from '../../lib/base/clock.ts'
import { AppError, errorText, toAppError } from '../../lib/base/errors.ts'
import { clean } from '../../lib/base/log.ts'
import { nearest } from '../../lib/base/suggest.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Command } from '../command.ts'
import { dataFolder } from '../data-folder.ts'
import { exit, type Io } from '../io.ts'
import { callServer } from '../socket.ts'

type Row = {
  node: string
  aliases: string[]
  power: 'on' | 'off' | 'unknown'
  waking: { since: string; by: string } | null
  lastTry: { words: string } | null
}
type Status = { rows: Row[] }
type WakeResult = { node: string; state: string; text: string }

const POLL_INTERVAL_MS = seconds(2)
/** The server gives up after 3 minutes and stores the result. */
const LIMIT_MS = minutes(3) + seconds(15)

export const command: Command = {
  usage: ['status', 'NODE|all [--wait]'],
  options: {
    wait: { type: 'boolean', help: 'wait until they are on, at most 3 minutes' },
  },
  words: 1,
  notes:
    'Exit code of status and with --wait: 0 if every requested node is on, else 1.\nWithout --wait: 0 once the packets are sent.',
  async run({ words: [what], values }, io) {
    if (what === undefined)
      throw new AppError('invalid', 'Which node?', { next: 'jarvis wake status|NODE|all [--wait]' })
    const json = Boolean(values.json)
    if (what === 'status') return showStatus(io, json)
    const { rows } = await statusOf(io)
    const wanted = what === 'all' ? rows : [rowNamed(rows, what)]
    const results = await Promise.all(wanted.map((row) => wake(io, row)))
    const ended = values.wait ? await waitUntilOn(io, results) : results
    if (json) io.out(JSON.stringify({ success: ended.every(isSuccess), results: ended }, null, 2))
    else for (const { text } of ended) io.out(clean(text))
    return ended.every(isSuccess) ? exit.ok : exit.failure
  },
}

const isSuccess = ({ state }: WakeResult) => state === 'on' || state === 'waking'

const statusOf = (io: Io) => callServer<Status>(dataFolder(io), 'GET', paths.powerStatus('json'))

const showStatus = async (io: Io, json: boolean): Promise<number> => {
  const status = await statusOf(io)
  io.out(
    json
      ? JSON.stringify(status, null, 2)
      : (await callServer<string>(dataFolder(io), 'GET', paths.powerStatus('txt'))).trimEnd(),
  )
  return status.rows.every((r) => r.power === 'on') ? exit.ok : exit.failure
}

/** Finds a node by name or alias, ignoring case. */
const rowNamed = (rows: Row[], name: string): Row => {
  const wanted = name.toLowerCase()
  const found =
    rows.find((r) => r.node.toLowerCase() === wanted) ??
    rows.find((r) => r.aliases.some((alias) => alias.toLowerCase() === wanted))
  if (found) return found
  if (rows.length === 0)
    throw new AppError('busy', 'The server has no data about the cluster yet.', {
      next: 'Try again in a few seconds.',
    })
  const suggestion = nearest(
    name,
    rows.map((r) => r.node),
  )
  throw new AppError('not-found', `There is no node ${clean(name)}.`, {
    ...(suggestion && { next: `Did you mean ${clean(suggestion)}?` }),
  })
}

/** Does nothing for a node that is on or already being woken. */
const wake = async (io: Io, { node, power, waking }: Row): Promise<WakeResult> => {
  if (power === 'on') return { node, state: 'on', text: `${node} is on.` }
  if (waking)
    return { node, state: 'waking', text: `${node} is already being woken by ${waking.by}.` }
  try {
    await callServer(dataFolder(io), 'POST', paths.wakeNode(node), { wait: 1 })
    return { node, state: 'waking', text: `${node} is being woken.` }
  } catch (thrown) {
    const error = toAppError(thrown)
    if (error.kind === 'unreachable') throw error
    // The tool asks the cluster itself, and so may know more than the last poll.
    if (error.details?.rule === 'state') return { node, state: 'on', text: `${node} is on.` }
    return { node, state: 'failed', text: errorText(error) }
  }
}

/** Polls until every node is on or its attempt has ended. */
const waitUntilOn = async (io: Io, results: WakeResult[]): Promise<WakeResult[]> => {
  const until = io.clock.monotonic() + LIMIT_MS
  let now = results
  while (now.some((t) => t.state === 'waking')) {
    if (io.clock.monotonic() >= until)
      return now.map((t) => (t.state === 'waking' ? timedOut(t) : t))
    await sleep(io.clock, POLL_INTERVAL_MS)
    const { rows } = await statusOf(io)
    now = now.map((t) => (t.state === 'waking' ? updated(t, rows) : t))
  }
  return now
}

const timedOut = ({ node }: WakeResult): WakeResult => ({
  node,
  state: 'failed',
  text: `${node} did not come up within 3 minutes.`,
})

const updated = (result: WakeResult, rows: Row[]): WakeResult => {
  const { node } = result
  const row = rows.find((r) => r.node === node)
  if (row?.power === 'on') return { node, state: 'on', text: `${node} is on.` }
  // The attempt may end one poll before the node is reported as on.
  if (!row?.lastTry) return result
  return { node, state: 'failed', text: `${node} is not on: ${row.lastTry.words}.` }
}
