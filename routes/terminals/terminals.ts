/**
 * Terminals over HTTP: list, page, screen as text, ticket for the WebSocket. Only a person can open
 * one or type; an admin token may read the text, because curl has no cookie.
 */
import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import type { TerminalWithViewers } from '../../lib/workspaces/terminals/terminals.ts'
import type { TerminalFiles } from '../../views/components/terminal-strip.ts'
import { plainScreen, terminalPage } from '../../views/terminals/terminal.ts'
import {
  type TerminalsPage,
  terminalJson,
  terminalsJson,
  terminalsPage,
  terminalsText,
} from '../../views/terminals/terminals.ts'
import { neverCompress } from '../compress.ts'
import type { AppContext } from '../context.ts'
import { maybe, next, noFields, text } from '../http/fields.ts'
import { formIn } from '../http/page-formats.ts'
import { backTo, personIn } from '../http/request.ts'
import { sendJson, sendPage, sendText, varies } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import { safeNext } from '../http/safe-redirect.ts'
import { assetsOf } from '../http/static-files.ts'
import * as schemas from './schemas.ts'

/** Lines of the text, including scrollback. */
const TEXT_LINES = 2000

export const terminalFiles = (root: string): TerminalFiles => {
  const { url } = assetsOf(root)
  return {
    script: url('terminal.js'),
    xterm: url('xterm.js'),
    css: url('xterm.css'),
    fit: url('xterm-fit.js'),
    search: url('xterm-search.js'),
    links: url('xterm-links.js'),
  }
}

const person = 'Only a person opens a terminal, not a token.'
const id = { id: 'The id of the terminal.' }
const notFound = { 404: 'There is no such terminal, or it has ended.' }

export const list = route(
  {
    method: 'get',
    path: paths.terminals(),
    scope: 'admin',
    summary: 'Open terminals, and the targets for new ones.',
    query: () =>
      z.object({
        at: z.string().max(300).optional().meta({
          description: 'A target, such as guest/303. A browser is sent to the terminal open there.',
        }),
      }),
    response: schemas.terminals,
    types: pageTypes,
  },
  ({ c, caller, query: { at }, send }, app) => {
    const { terminals } = app
    const all = terminals.list()
    const open = at === undefined ? undefined : all.findLast((t) => t.target === at)
    if (open && formIn(c) === 'html') return c.redirect(paths.terminal(open.id), 303)
    const page: TerminalsPage = {
      now: app.clock.now(),
      terminals: all,
      targets: terminals.targets(),
      may: caller.kind === 'person',
      at,
    }
    return send({
      html: () => terminalsPage(page),
      text: () => terminalsText(page),
      json: () => terminalsJson(page),
    })
  },
)

export const open = route(
  {
    method: 'post',
    path: paths.terminals(),
    scope: 'admin',
    person,
    summary: 'Opens a terminal. Its shell starts with the first viewer.',
    body: () =>
      z.strictObject({
        target: text(300).meta({ description: 'node/pve, guest/303 or host/nas' }),
        name: maybe(60).meta({ description: 'The title of its tab' }),
        next: next(),
      }),
    response: schemas.terminal,
    status: 201,
    outcomes: {
      404: 'There is no such target; the response suggests the most similar.',
      409: 'It is off.',
    },
  },
  ({ c, body: { target, name, next: page }, done }, app) => {
    const { id } = app.terminals.open(target, personIn(c), name)
    return done(safeNext(page) ?? paths.terminal(id), { json: () => asJson(app, id), status: 201 })
  },
)

export const installTmux = route(
  {
    method: 'post',
    path: paths.tmuxInstall(),
    scope: 'admin',
    person,
    summary: 'Installs tmux on a node, by the tool tmux_install.',
    body: () => z.strictObject({ node: text(100), next: next() }),
    response: schemas.installed,
    outcomes: { 503: 'STOP is pressed.' },
  },
  async ({ c, caller, body, done }, app) => {
    const { error, state, id, text } = await app.tools.call({
      tool: 'tmux_install',
      args: { node: body.node },
      caller,
    })
    if (error) throw error
    return done(backTo(c, body.next), { json: () => ({ state, id: id ?? null, text }) })
  },
)

export const show = route(
  {
    method: 'get',
    path: paths.terminal(':id'),
    scope: 'admin',
    summary: 'One terminal as a page; with the suffix .txt its text with scrollback.',
    params: id,
    query: () =>
      z.object({ mode: z.string().optional().meta({ description: 'watch: without typing.' }) }),
    response: schemas.terminal,
    types: pageTypes,
    outcomes: notFound,
  },
  async ({ c, params, query }, app) => {
    const { terminals } = app
    const [, id = '', suffix] = /^([^.]*)(\.txt)?$/.exec(params.id) ?? []
    const terminal = living(terminals.find(id))
    varies(c)
    const form = suffix ? 'text' : formIn(c)
    if (form === 'text') return sendText(c, plainScreen(await terminals.text(id, TEXT_LINES)))
    if (form === 'json') return sendJson(c, terminalJson(terminal))
    const mode = query.mode === 'watch' ? 'watch' : 'work'
    const all = terminals.list()
    const files = terminalFiles(app.config.root)
    const isNode = terminals.targets().some((t) => t.kind === 'node' && t.host === terminal.host)
    const offer = terminal.way !== 'tmux' && isNode ? terminal.host : undefined
    return sendPage(c, app, terminalPage({ terminal, all, files, mode, offer }))
  },
)

export const makeTicket = route(
  {
    method: 'post',
    path: paths.terminalTicket(':id'),
    scope: 'admin',
    person,
    summary: 'A ticket that opens its WebSocket once, within 30 s, for this session only.',
    params: id,
    body: () => z.strictObject({ mode: z.enum(['work', 'watch']).default('work') }),
    response: schemas.ticket,
    outcomes: notFound,
  },
  ({ c, params, body: { mode } }, app) => {
    const { terminals } = app
    const { session } = personIn(c)
    const { id } = living(terminals.find(params.id))
    neverCompress(c)
    const ticket = terminals.tickets.issue({ terminal: id, session, mode })
    return sendJson(c, { ticket, socket: paths.terminalSocket(id) })
  },
)

export const rename = route(
  {
    method: 'post',
    path: paths.terminalName(':id'),
    scope: 'admin',
    person,
    summary: 'Renames a terminal.',
    params: id,
    body: () =>
      z.strictObject({ name: text(60).meta({ description: 'Empty: the name of its target' }) }),
    response: schemas.terminal,
    outcomes: notFound,
  },
  ({ params, body: { name }, done }, app) => {
    const { id } = app.terminals.find(params.id)
    app.terminals.rename(id, name)
    return done(paths.terminal(id), { json: () => asJson(app, id) })
  },
)

export const end = route(
  {
    method: 'post',
    path: paths.terminalEnd(':id'),
    scope: 'admin',
    person,
    summary: 'Ends a terminal and the programs in it.',
    params: id,
    body: noFields,
    response: schemas.ended,
    outcomes: notFound,
  },
  async ({ c, params, done }, app) => {
    const { id } = app.terminals.find(params.id)
    await app.terminals.end(id, personIn(c))
    return done(paths.terminals(), { json: () => ({ id, ended: true }) })
  },
)

const asJson = (app: AppContext, id: string) => terminalJson(app.terminals.find(id))

export const living = (terminal: TerminalWithViewers): TerminalWithViewers => {
  if (terminal.endedAt === undefined) return terminal
  throw new AppError('not-found', terminal.endedWhy ?? 'This terminal has ended.', {
    next: 'Open a new one.',
    details: { near: paths.terminals(terminal.target) },
  })
}
