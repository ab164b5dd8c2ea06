/**
 * Terminal screens as text, for tablets, screen readers and `curl -N`. A host is only read while
 * there are viewers: every second while the screen changes, else every three.
 */
import { isWithin, seconds } from '../../lib/base/clock.ts'
import { toAppError } from '../../lib/base/errors.ts'
import { timeOfDay } from '../../lib/base/format.ts'
import { createHub } from '../../lib/base/live/hub.ts'
import { liveBlock } from '../../lib/base/live/list.ts'
import { createTopics, type LiveTopic } from '../../lib/base/live/topics.ts'
import { plainScreen } from '../../views/terminals/terminal.ts'
import {
  type ScreenView,
  screenFrame,
  screenJson,
  screenPage,
  screenText,
} from '../../views/wall/terminal-screen.ts'
import type { AppContext } from '../context.ts'
import { callerIn } from '../http/request.ts'
import { type Ctx, sendHtml, varies } from '../http/respond.ts'
import { assetsOf } from '../http/static-files.ts'
import { living } from '../terminals/terminals.ts'
import type { LiveContext } from './panel-feed.ts'
import { createStreams } from './streams.ts'

const LINES = 200
const MOVES_MS = seconds(1)
const RESTS_MS = seconds(3)
/** A screen counts as changing for this long after a change. */
const MOVED_MS = seconds(20)
/** Seconds until a page without a script reloads. */
const REFRESH_S = 5

export type Screens = {
  /** `GET /terminals/:id/live?as=json|text|wall` */
  open(c: Ctx): Promise<Response>
  check(): void
  close(): Promise<void>
}

export const createScreens = (app: LiveContext): Screens => {
  const { clock, log } = app
  const beat = () => {
    const now = clock.now()
    return JSON.stringify({ now, good: true, every: RESTS_MS, at: { live: now } })
  }
  const hub = createHub({ clock, log, beat })
  const topics = createTopics({ hub, clock, log })
  const streams = createStreams(app, hub)

  return {
    async open(c) {
      const { terminals } = app
      const { id } = living(terminals.find(c.req.param('id') ?? ''))
      if (c.req.method === 'HEAD') return c.body(null, 200)
      const name = `screen-${id}`
      await topics.open(name, () => screenTopic(app, id))
      const leave = terminals.visit(id, callerIn(c))
      try {
        return streams.open(c, name, { onEnd: leave })
      } catch (error) {
        leave()
        throw error
      }
    },
    check: streams.check,
    close() {
      streams.close()
      topics.close()
      return hub.close()
    },
  }
}

/** Sent as a whole, because one new line moves all the others. */
const screenTopic = (app: LiveContext, id: string): LiveTopic => {
  const { clock } = app
  const screen = liveBlock<ScreenView>({
    target: 'wall',
    shown: ({ name, text, failure, over }) => [name, text, failure, over],
    wall: (view) => String(screenFrame(view, clock.now())),
    text: screenText,
    json: screenJson,
  })
  let changedAt = clock.now()
  let isOver = false
  return {
    panel: screen.panel,
    async look() {
      const view = await viewOf(app, id)
      const change = screen.show(view)
      if (change) changedAt = clock.now()
      isOver = view.over
      return change
    },
    every: () => (isWithin(changedAt, MOVED_MS, clock.now()) ? MOVES_MS : RESTS_MS),
    isOver: () => isOver,
  }
}

/** Never throws; errors are shown in place of the screen. */
const viewOf = async (app: LiveContext, id: string): Promise<ScreenView> => {
  const { clock, config, version } = app
  const at = clock.now()
  const now = { id, at, clock: timeOfDay(at, config.timeZone), version, text: '', over: false }
  try {
    const { terminals } = app
    const { name, label, endedAt, endedWhy } = terminals.find(id)
    const view = { ...now, name, label }
    if (endedAt !== undefined) return { ...view, failure: endedWhy ?? 'It has ended.', over: true }
    return await terminals.text(id, LINES).then(
      (text) => ({ ...view, text: plainScreen(text) }),
      (error) => ({ ...view, failure: toAppError(error).message }),
    )
  } catch (error) {
    return { ...now, name: id, label: 'a terminal', failure: toAppError(error).message, over: true }
  }
}

/**
 * `GET /terminals/:id/screen`: the page; `?part=screen` returns only its frame, also of an ended
 * terminal.
 */
export const showScreen = (app: AppContext) => async (c: Ctx) => {
  const id = c.req.param('id') ?? ''
  const isPart = c.req.query('part') !== undefined
  if (!isPart) living(app.terminals.find(id))
  const view = await viewOf(app, id)
  const now = app.clock.now()
  varies(c)
  if (isPart) return sendHtml(c, screenFrame(view, now))
  const { url } = assetsOf(app.config.root)
  const files = { css: url('screen.css'), script: url('wall.js'), refreshS: REFRESH_S }
  return sendHtml(c, screenPage(view, now, files))
}
