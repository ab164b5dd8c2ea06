/** Protected objects with the reasons, and marks that a person adds and removes. */

import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { guestRef, refIn } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import {
  isRemovable,
  type ProtectedObject,
  type Protection,
} from '../../lib/safety/dependencies.ts'
import { toPart } from '../../views/account/parts.ts'
import { shown } from '../../views/components/safe-text.ts'
import { type ProtectionPage, protectionPage } from '../../views/safety/protection.ts'
import { protectionJson, protectionText } from '../../views/safety/protection-text.ts'
import type { AppContext } from '../context.ts'
import { text } from '../http/fields.ts'
import { guestIn, nodeIn } from '../http/find-or-404.ts'
import { isPerson } from '../http/request.ts'
import type { Ctx, JsonOf } from '../http/respond.ts'
import { type Done, pageTypes, route } from '../http/route.ts'
import { reason } from './automation-fields.ts'
import { changed } from './record-change.ts'
import * as schemas from './schemas.ts'

const doneMessages: Record<string, string> = {
  mark: 'It is protected now.',
  unmark: 'It is not marked any more. If it stands here still, something else protects it.',
  again: 'Its name and tags count again.',
}

export const protectionPart = (c: Ctx, app: AppContext) => protectionPage(modelOf(c, app))

export const show = route(
  {
    method: 'get',
    path: paths.protection(),
    scope: 'admin',
    summary: 'Protected objects with the reasons, and the dependency graph.',
    response: schemas.protection,
    types: pageTypes,
    movedTo: toPart('protection'),
  },
  ({ c, send }, app) => {
    const model = modelOf(c, app)
    return send({
      text: () => protectionText(model),
      json: () => protectionJson(model),
    })
  },
)

type Action = 'mark' | 'unmark' | 'again'

/** Common options of the routes of these forms. */
const change = (action: Action) =>
  ({
    method: 'post',
    path: paths.protectionAction(action),
    scope: 'admin',
    person: 'Only a person changes what is protected.',
    response: schemas.protection,
    outcomes: { 404: 'There is no such object.', 409: 'It stays protected, and why.' },
  }) as const

/** Redirects to the page, which shows the result. */
const redirectBack = (
  c: Ctx,
  app: AppContext,
  action: Action,
): [string, Done<JsonOf<typeof schemas.protection>>] => {
  const json = () => protectionJson(modelOf(c, app))
  const text = () => protectionText(modelOf(c, app))
  return [paths.protection(), { says: doneMessages[action], json, text }]
}

const markForm = () =>
  z.strictObject({
    kind: z.enum(['guest', 'node', 'storage']).default('guest'),
    id: text(100).meta({ description: '303, pve or tank' }),
    why: reason(),
  })

export const mark = route(
  { ...change('mark'), summary: 'Protects a guest, a node or a storage.', body: markForm },
  ({ c, body, done }, app) => {
    const key = keyIn(app, body)
    const { marked, unmarked } = app.safety.settings.get()
    set(c, app, 'mark', key, {
      marked: { ...marked, [key]: shown(body.why, '').trim() },
      unmarked: unmarked.filter((k) => k !== key),
    })
    return done(...redirectBack(c, app, 'mark'))
  },
)

/** The key of an existing object. Throws `not-found` with the most similar name. */
const keyIn = (
  { cluster }: AppContext,
  { kind, id }: z.infer<ReturnType<typeof markForm>>,
): string => {
  const snapshot = cluster.snapshot()
  const wanted = id.trim()
  if (kind === 'guest') return keyOf('guest', guestRef(guestIn(snapshot, wanted)))
  if (kind === 'node') return keyOf('node', nodeIn(snapshot, wanted).name)
  const storage = snapshot.storages.find(
    (s) => refIn(s.site, s.storage) === wanted || s.id === wanted,
  )
  if (storage) return keyOf('storage', refIn(storage.site, storage.storage))
  throw new AppError('not-found', `There is no storage ${shown(wanted).slice(0, 60)}.`)
}

const keyForm = () => z.strictObject({ key: text(300).meta({ description: 'guest/303' }) })

export const unmark = route(
  {
    ...change('unmark'),
    summary:
      'Removes a mark, or the protection by name or tag. Objects that Jarvis depends on stay protected.',
    body: keyForm,
  },
  ({ c, body: { key }, done }, app) => {
    const { sources } = demandRemovable(app, key)
    const { marked, unmarked } = app.safety.settings.get()
    const { [key]: _, ...rest } = marked
    const isNamed = sources.some((s) => s === 'name' || s === 'tag')
    set(c, app, 'unmark', key, {
      marked: rest,
      unmarked: isNamed ? [...new Set([...unmarked, key])] : unmarked,
    })
    return done(...redirectBack(c, app, 'unmark'))
  },
)

/** Throws `conflict` if the protection cannot be removed, or if it is not known yet. */
const demandRemovable = ({ safety }: AppContext, key: string): ProtectedObject => {
  const protection = safety.protection()
  if (!protection)
    throw new AppError(
      'conflict',
      'What depends on what cannot be known now; marks stay until it is.',
    )
  const found = protection.protectedObjects.find((s) => s.key === key)
  if (!found) throw new AppError('not-found', 'That is not protected; somebody has unmarked it.')
  const fixed = fixedOf(found)
  if (!fixed) return found
  throw new AppError('conflict', `${found.label} stays protected: ${found.why[0]}.`, {
    next: fixed,
  })
}

export const again = route(
  { ...change('again'), summary: 'Restores the protection by name or tag.', body: keyForm },
  ({ c, body: { key }, done }, app) => {
    const { marked, unmarked } = app.safety.settings.get()
    if (!unmarked.includes(key))
      throw new AppError('not-found', 'That was not taken out; somebody has put it back.')
    set(c, app, 'protect again', key, { marked, unmarked: unmarked.filter((k) => k !== key) })
    return done(...redirectBack(c, app, 'again'))
  },
)

/**
 * Why a protection cannot be removed, or undefined if it can: Jarvis depends on the object, or the
 * configuration, high availability or quorum requires it.
 */
const fixedOf = (protectedObject: ProtectedObject): string | undefined => {
  if (protectedObject.vital) return 'Jarvis depends on it.'
  if (isRemovable(protectedObject) || protectedObject.sources.includes('mark')) return undefined
  const from = protectedObject.sources.find((s) => s === 'role' || s === 'ha' || s === 'votes')!
  return by[from as keyof typeof by]
}
const by = {
  role: 'The configuration names it: safety.roles.',
  ha: 'High availability manages it.',
  votes: 'The cluster needs its vote.',
}

type Marks = { marked: Readonly<Record<string, string>>; unmarked: readonly string[] }

const set = (c: Ctx, { safety, ...app }: AppContext, what: string, key: string, marks: Marks) => {
  const words = () =>
    safety
      .protection()
      ?.protectedObjects.find((s) => s.key === key)
      ?.why.join('; ') ?? (safety.settings.get().marked[key] ? 'marked' : 'not protected')
  const before = words()
  safety.settings.set(marks, c.get('caller')!.name)
  changed(c, app, { key: `${what} ${key}`, before, after: words(), target: key })
}

const modelOf = (c: Ctx, app: AppContext, more: Partial<ProtectionPage> = {}): ProtectionPage => {
  const { safety, clock, cluster } = app
  const { marked, unmarked } = safety.settings.get()
  const protection = safety.protection()
  return {
    now: clock.now(),
    may: isPerson(c),
    known: protection && knownOf(app, protection),
    unknown:
      cluster.snapshot().parts.resources.failure?.text ?? 'the cluster was not read in time.',
    self: selfOf(app, protection),
    marked,
    unmarked,
    ...more,
  }
}

const knownOf = (
  { cluster }: AppContext,
  { protectedObjects, edges }: Protection,
): ProtectionPage['known'] => {
  const { guests, nodes, storages } = cluster.snapshot()
  return {
    protectedObjects: protectedObjects.map((s) => ({ ...s, fixed: fixedOf(s) })),
    edges,
    labels: new Map([
      ...guests.map(
        (g) => [keyOf('guest', guestRef(g)), shown(`${guestRef(g)} ${g.name}`)] as const,
      ),
      ...nodes.map((n) => [keyOf('node', n.name), shown(n.name)] as const),
      ...storages.map((s) => [keyOf('storage', s.storage), shown(s.storage)] as const),
    ]),
  }
}

/** Where Jarvis runs, and how that is known. */
const selfOf = (
  { self, config }: AppContext,
  protection: Protection | undefined,
): ProtectionPage['self'] => {
  const [told, found] = [self.told(), self.found()]
  const label = (key: string) =>
    protection?.protectedObjects.find((s) => s.key === key)?.label ?? shown(key)
  if (told && found && told !== found.key)
    return {
      isKnown: false,
      sentence: `The configuration says that I run in ${label(told)}; by its ${found.by} it is ${label(found.key)}. I protect both.`,
    }
  if (told) {
    const proof = found ? `, and its ${found.by} agrees` : ''
    return {
      isKnown: true,
      sentence: `I run in ${label(told)}: the configuration says so${proof}.`,
    }
  }
  if (found?.by === 'container')
    return { isKnown: true, sentence: `I run in ${label(found.key)}: my container is there.` }
  if (!found && config.safety.runsOutside)
    return { isKnown: true, sentence: 'I run outside of the cluster: the configuration says so.' }
  if (found)
    return {
      isKnown: true,
      sentence: `I run in ${label(found.key)}: its ${found.by} is that of my machine.`,
    }
  return {
    isKnown: false,
    sentence:
      'I do not know in what I run, so I cannot protect it. Set the variable JARVIS_RUNS_IN to my guest, such as guest/103, or to outside. In jarvis.yaml, that is safety.runsIn: guest/103',
  }
}
