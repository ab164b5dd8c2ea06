/** The HUD in a browser, rendered from snapshots of every state of a cluster. */
import type { AddressInfo } from 'node:net'
import { serve } from '@hono/node-server'
import type { Browser, Page } from 'playwright-core'
import type { Test } from 'uvu'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import type { DisplayMode } from '../../views/components/navigation.ts'
import { browserSuite, openChromium } from '../browser/browser.ts'
import { openSite, type Site } from '../support/site.ts'
import * as cast from '../support/snapshots.ts'
import { createViewer, type Viewer } from './viewer.ts'

const longName = (): ClusterSnapshot => {
  const calm = cast.calmEvening()
  const name = `${'node-with-a-name-of-'.repeat(4)}`.slice(0, 63)
  return {
    ...calm,
    nodes: calm.nodes.map((n, i) => (i === 0 ? { ...n, name, aliases: ['a'.repeat(63)] } : n)),
    guests: calm.guests.map((g) => ({ ...g, node: name, tags: ['t'.repeat(80), 'u'] })),
  }
}
const standalone = (): ClusterSnapshot => {
  const calm = cast.calmEvening()
  return { ...calm, nodes: calm.nodes.slice(1, 2), cluster: { standalone: true, quorate: true } }
}

/** Sixteen nodes, and so many guests that only their number is shown. */
const large = (): ClusterSnapshot => {
  const all = cast.eightHundred()
  return { ...all, guests: all.guests.slice(0, 60) }
}

export const scenes = {
  calm: cast.calmEvening,
  'node off': cast.oneNodeOff,
  'no quorum': cast.noQuorum,
  stale: cast.staleEvening,
  'first reading': cast.nothingYet,
  unreachable: cast.unreachable,
  'no permission': cast.noPermission,
  'narrow token': cast.narrowToken,
  empty: cast.emptyCluster,
  hostile: cast.hostileNames,
  large,
  standalone,
  'long name': longName,
} satisfies Record<string, () => ClusterSnapshot>

type Stage = { browser: Browser; view: Viewer; site: Site; url: string; close(): Promise<void> }

/** One browser and one site for all tests of a file. */
export const hudSuite = (name: string): Test<Stage> => {
  const hud = browserSuite<Stage>(name)
  hud.before(async (t) => {
    t.site = await openSite()
    const fetch = (request: Request) => {
      const { pathname, search } = new URL(request.url)
      // The live stream has tests of its own; here a page does not change.
      if (/\/htmx\..*\.js$/.test(pathname))
        return new Response('', { headers: { 'content-type': 'text/javascript' } })
      const accept = {
        accept: request.headers.get('accept') ?? '',
        cookie: request.headers.get('cookie') ?? '',
      }
      return t.site.ask(pathname + search, { as: 'operate', headers: accept })
    }
    const server = serve({ fetch, hostname: '127.0.0.1', port: 0 })
    await new Promise<void>((done) => server.once('listening', done))
    t.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    t.browser = await openChromium()
    t.view = createViewer(t.browser, t.site.clock.now())
    t.close = () => new Promise<void>((done) => server.close(() => done()))
  })
  hud.after(async (t) => {
    await t.browser.close()
    await t.close()
    await t.site.close()
  })
  return hud
}

type Options = NonNullable<Parameters<Browser['newPage']>[0]>
/** Opens a page on a snapshot for `look`; a console message fails the test. */
export const opened = async (
  { view, site, url }: Stage,
  snapshot: ClusterSnapshot,
  mode: DisplayMode,
  options: Options,
  look: (page: Page) => Promise<void>,
) => {
  site.world.snapshot = snapshot
  await view(`${url}/`, options, look, mode)
}

export const DESK: Options = { viewport: { width: 1920, height: 1080 } }
export const PHONE: Options = {
  viewport: { width: 360, height: 800 },
  hasTouch: true,
  isMobile: true,
}
