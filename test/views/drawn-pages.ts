/** Pages rendered from fixed figures, in a browser and under the security policy of the product. */
import type { Browser, Page } from 'playwright-core'
import type { Test } from 'uvu'
import { type DisplayMode, modes } from '../../views/components/navigation.ts'
import type { Html } from '../../views/layout.ts'
import { browserSuite, openChromium } from '../browser/browser.ts'
import { specimen } from './components-page.ts'
import { NOW } from './figures.ts'
import { guestPage, loginPage } from './guest-page.ts'
import { hudPage } from './hud-page.ts'
import { document, openStage } from './page-server.ts'
import { createViewer, type Viewer } from './viewer.ts'

export const drawn: Record<string, (mode: DisplayMode) => Html> = {
  hud: hudPage,
  guest: guestPage,
  login: loginPage,
  specimen,
}

type Stage = Awaited<ReturnType<typeof openStage>>
type Context = { browser: Browser; view: Viewer; stage: Stage }

/** `/hud/calm` renders the page hud in the mode calm; the mode `none` leaves the choice to the system. */
const draw = async (path: string) => {
  const [, name = '', word = ''] = path.split('/')
  const mode = modes.find((m) => m === word)
  const body = drawn[name]?.(mode ?? 'hud')
  return body && String(await document({ title: name, body, mode, now: NOW }))
}

const pages = new Map<string, string>()

/** One browser for all tests of a file. */
export const drawnSuite = (name: string): Test<Context> => {
  const looks = browserSuite<Context>(name)
  looks.before(async (t) => {
    for (const name of Object.keys(drawn))
      for (const mode of [...modes, 'none']) {
        const path = `/${name}/${mode}`
        pages.set(path, (await draw(path)) ?? '')
      }
    t.stage = await openStage((path) => pages.get(path))
    t.browser = await openChromium()
    t.view = createViewer(t.browser, NOW)
  })
  looks.after(async (t) => {
    await t.browser.close()
    await t.stage.close()
  })
  return looks
}

export type Options = NonNullable<Parameters<Browser['newPage']>[0]>
/** Opens a page for `look`; a console message fails the test. */
export const opened = (
  { view, stage }: Context,
  path: string,
  options: Options,
  look: (page: Page) => Promise<void>,
) => view(stage.url + path, options, look)
