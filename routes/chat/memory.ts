/**
 * Memory over HTTP: readable for callers who may act, changed by a person in a browser. Tokens add
 * entries with the tool `remember`, which records their taint.
 */
import * as z from 'zod'
import { MAX_TEXT, mayBeInvented } from '../../lib/assistant/memory/entry.ts'
import type { Memory } from '../../lib/assistant/memory/memory.ts'
import { tierNames, tiers, UNDO_MS } from '../../lib/assistant/memory/tiers.ts'
import { encode } from '../../lib/base/output/encode.ts'
import { paths } from '../../lib/base/urls.ts'
import {
  type Editor,
  type MemoryEntry,
  type MemoryTier,
  rememberable,
} from '../../lib/tools/memory/entries.ts'
import { type MemoryPage, memoryPage, type Shelf } from '../../views/chat/memory.ts'
import {
  type MemoryEntryPage,
  memoryEntryPage,
  memoryEntryText,
} from '../../views/chat/memory-entry.ts'
import { entriesOf, memoryText } from '../../views/chat/memory-text.ts'
import type { AppContext } from '../context.ts'
import { type RouteAuditAction, record } from '../http/audit-log.ts'
import { maybe, maybeWhole, noFields, text } from '../http/fields.ts'
import { idFrom, isPerson, personIn } from '../http/request.ts'
import { type Ctx, type JsonOf, sendFile, sendJson, sendText } from '../http/respond.ts'
import { type Done, pageTypes, route } from '../http/route.ts'
import * as schemas from './schemas.ts'

/** Most entries per tier on the overview, per page of one tier, and per search. */
const FEW = 20
const MANY = 100
const FOUND = 50

const searchFor = () =>
  z.object({
    q: z.string().optional().meta({ description: 'Words to look for; the best comes first.' }),
    tier: z.enum(tierNames).optional().meta({ description: 'Of this tier alone.' }),
  })

const pageFor = () =>
  searchFor().extend({
    before: maybeWhole(0, Number.MAX_SAFE_INTEGER, 'expected an id').meta({
      description: 'On the page: only ids below.',
    }),
  })

type Search = z.infer<ReturnType<typeof pageFor>>

export const list = route(
  {
    method: 'get',
    path: paths.memory(),
    scope: 'operate',
    summary: 'All memory entries: by tier as a page, complete as text and JSON.',
    query: pageFor,
    response: schemas.memory,
    types: pageTypes,
  },
  ({ c, query, send }, app) =>
    send({
      html: () => memoryPage(pageOf(c, app, query)),
      text: () => memoryText(wholeOf(c, app, query)),
      json: () => memoryJson(wholeOf(c, app, query)),
    }),
)

const fileFor = <T extends 'md' | 'txt' | 'json'>(as: T) =>
  ({
    method: 'get',
    path: paths.memoryFile(as),
    scope: 'operate',
    query: searchFor,
  }) as const

export const markdown = route(
  {
    ...fileFor('md'),
    summary: 'The memory as markdown, as models receive it.',
    types: ['text/markdown'],
  },
  ({ c, query }, app) => {
    const { found, shelves } = wholeOf(c, app, query)
    const file = app.memory.asMarkdown(found ?? shelves.flatMap((s) => s.entries))
    inline(c, 'md')
    return sendFile(c, file, 'text/markdown')
  },
)

export const asText = route(
  { ...fileFor('txt'), summary: 'The memory as text: one line an entry.', types: ['text/plain'] },
  ({ c, query }, app) => {
    inline(c, 'txt')
    return sendText(c, memoryText(wholeOf(c, app, query)))
  },
)

export const asJson = route(
  { ...fileFor('json'), summary: 'The memory as JSON.', response: schemas.memory },
  ({ c, query }, app) => {
    inline(c, 'json')
    return sendJson(c, memoryJson(wholeOf(c, app, query)))
  },
)

const inline = (c: Ctx, as: string) =>
  c.header('Content-Disposition', `inline; filename="memory.${as}"`)

/** The memory page, limited to the number of entries that it shows. */
const pageOf = (c: Ctx, app: AppContext, search: Search): MemoryPage => {
  const page = wholeOf(c, app, search)
  const { tier, before = Number.POSITIVE_INFINITY } = page.request
  const shelves = page.shelves.map((shelf) => {
    const entries = shelf.entries.filter((e) => e.id < before)
    return { ...shelf, count: entries.length, entries: entries.slice(0, tier ? MANY : FEW) }
  })
  return { ...page, shelves }
}

const wholeOf = (c: Ctx, app: AppContext, search: Search): MemoryPage => {
  const { memory } = app
  const { q, tier, before } = search
  const request = { q: q?.trim() ? q : undefined, tier, before }
  const all = memory.listAll()
  const isWanted = (e: MemoryEntry) => request.tier === undefined || e.tier === request.tier
  const shelves = tierNames.flatMap((tier): Shelf[] => {
    const entries = all.filter((e) => e.tier === tier && isWanted(e))
    const { title, what } = tiers[tier]
    return entries.length === 0 ? [] : [{ tier, title, what, count: entries.length, entries }]
  })
  return {
    now: app.clock.now(),
    timeZone: app.config.timeZone,
    request,
    shelves,
    found:
      request.q === undefined ? undefined : memory.search(request.q, FOUND, 'all').filter(isWanted),
    total: all.length,
    forgotten: memory.forgotten(),
    undoMs: UNDO_MS,
    titles: Object.fromEntries(tierNames.map((t) => [t, tiers[t].title])) as Record<
      MemoryTier,
      string
    >,
    may: mayChange(c),
  }
}

const id = { id: 'The number of the entry.' }
const notFound = { 404: 'There is no entry with this number.' }

export const show = route(
  {
    method: 'get',
    path: paths.memoryEntry(':id'),
    scope: 'operate',
    summary: 'One entry, with the versions that it replaced.',
    params: id,
    response: schemas.entryPage,
    types: pageTypes,
    outcomes: notFound,
  },
  ({ c, params, send }, app) => {
    const page = entryPageOf(c, app, idFrom(params.id))
    return send({
      html: () => memoryEntryPage(page),
      text: () => memoryEntryText(page),
      json: () =>
        encode(schemas.entryPage, { ...fieldsOf(page.entry), before: page.before.map(fieldsOf) }),
    })
  },
)

const entryPageOf = (c: Ctx, app: AppContext, id: number): MemoryEntryPage => {
  const { memory } = app
  const entry = memory.find(id)
  return {
    now: app.clock.now(),
    timeZone: app.config.timeZone,
    entry,
    title: tiers[entry.tier].title,
    before: memory.replacedBy(entry.id),
    hasSubject: !entry.tainted && (rememberable as readonly string[]).includes(entry.tier),
    mayBeInvented: mayBeInvented(entry),
    may: mayChange(c),
  }
}

const mayChange = (c: Ctx): boolean => isPerson(c) && c.get('caller')?.scope === 'admin'

const person = 'Only a logged-in user can change the memory, not a token.'

const about = (description: string) => maybe(300).meta({ description })
const line = () =>
  text(MAX_TEXT)
    .optional()
    .meta({ description: `One line of at most ${MAX_TEXT} characters` })

export const add = route(
  {
    method: 'post',
    path: paths.memory(),
    scope: 'admin',
    person,
    summary: 'Adds a preference or a fact.',
    body: () =>
      z.strictObject({
        tier: z.enum(['preference', 'fact']).default('preference'),
        text: line(),
        about: about('A subject: guest/303; may be empty'),
        key: about('The attribute: ip; replaces the previous value'),
      }),
    response: schemas.entry,
    status: 201,
    outcomes: { 409: 'The memory for this tier is full.' },
  },
  ({ c, body: { tier, text = '', about, key }, done }, app) => {
    const who = personIn(c)
    const { entry } = app.memory.remember(
      {
        tier,
        text,
        about: about?.trim(),
        key: key?.trim(),
        source: who.name,
        confidence: 1,
        tainted: false,
      },
      who,
    )
    record(c, app, 'memory.remember', 'done', { id: entry.id, tier: entry.tier })
    return done(...savedEntry(entry, 201))
  },
)

export const edit = route(
  {
    method: 'post',
    path: paths.memoryEntry(':id'),
    scope: 'admin',
    person,
    summary: 'Changes an entry. Fields that are not sent stay unchanged.',
    params: id,
    body: () =>
      z.strictObject({
        text: line(),
        about: about('A subject: guest/303; empty: none'),
        key: about('The attribute: ip; empty: none'),
      }),
    response: schemas.entry,
    outcomes: { ...notFound, 409: 'This subject has such an entry already.' },
  },
  ({ c, params, body: { text, about, key }, done }, app) => {
    const { memory } = app
    const { id } = memory.find(idFrom(params.id))
    const entry = memory.edit(id, { text, about, key }, personIn(c))
    record(c, app, 'memory.edit', 'done', { id })
    return done(paths.memoryEntry(id), { json: () => encode(schemas.entry, fieldsOf(entry)) })
  },
)

/** Common options of the routes for the buttons of an entry. */
const button = (action: 'pin' | 'verify' | 'forget' | 'restore', refused: string) =>
  ({
    method: 'post',
    path: paths.memoryAction(':id', action),
    scope: 'admin',
    person,
    params: id,
    response: schemas.entry,
    outcomes: { ...notFound, 409: refused },
  }) as const

const act = (
  c: Ctx,
  app: AppContext,
  what: RouteAuditAction,
  work: (memory: Memory, who: Editor) => MemoryEntry,
): [string, Done<JsonOf<typeof schemas.entry>>] => {
  const entry = work(app.memory, personIn(c))
  record(c, app, what, 'done', { id: entry.id })
  return savedEntry(entry)
}

export const pin = route(
  {
    ...button('pin', 'Text of other people cannot be pinned.'),
    summary: 'Pins an entry: models always receive it, and it does not expire.',
    body: () =>
      z.strictObject({
        on: z.enum(['0', '1']).default('1').meta({ description: '0: removes the pin' }),
      }),
  },
  ({ c, params, body: { on }, done }, app) => {
    const id = idFrom(params.id)
    return on === '0'
      ? done(...act(c, app, 'memory.unpin', (memory, who) => memory.unpin(id, who)))
      : done(...act(c, app, 'memory.pin', (memory, who) => memory.pin(id, who)))
  },
)

export const verify = route(
  {
    ...button('verify', 'It cannot be verified.'),
    summary: 'Confirms that an entry is still correct.',
    body: noFields,
  },
  ({ c, params, done }, app) =>
    done(...act(c, app, 'memory.verify', (memory, who) => memory.verify(idFrom(params.id), who))),
)

export const forget = route(
  {
    ...button('forget', 'It is pinned.'),
    summary: 'Deletes an entry. It can be restored for ten minutes.',
    body: noFields,
  },
  ({ c, params, done }, app) =>
    done(...act(c, app, 'memory.forget', (memory, who) => memory.forget(idFrom(params.id), who))),
)

export const restore = route(
  {
    ...button('restore', 'A newer entry has replaced it.'),
    summary: 'Restores an entry that was deleted within the last ten minutes.',
    body: noFields,
  },
  ({ c, params, done }, app) =>
    done(...act(c, app, 'memory.restore', (memory) => memory.restore(idFrom(params.id)))),
)

const savedEntry = (
  entry: MemoryEntry,
  status: 200 | 201 = 200,
): [string, Done<JsonOf<typeof schemas.entry>>] => [
  entry.forgotten ? paths.memory() : `${paths.memory()}#memory-${entry.id}`,
  { json: () => encode(schemas.entry, fieldsOf(entry)), status },
]

const fieldsOf = (entry: MemoryEntry) => ({
  ...entry,
  made: entry.madeAt,
  made_by: entry.madeBy,
  edited: entry.edited?.at,
  checked: entry.checkedAt,
  used: entry.usedAt,
  pinned: entry.pinned?.at,
  pinned_by: entry.pinned?.by,
  expires: entry.expiresAt,
  forgotten: entry.forgotten?.at,
})

const memoryJson = (page: MemoryPage): JsonOf<typeof schemas.memory> =>
  encode(schemas.memory, {
    total: page.total,
    entries: entriesOf(page).map(fieldsOf),
    forgotten: page.forgotten.map(fieldsOf),
  })
