/** Every page once, on a phone or at another size, with the mode rotating. `npm run test:real -- looks` tries all combinations. */
import type { Browser } from 'playwright-core'
import * as assert from 'uvu/assert'
import { modes } from '../../views/components/navigation.ts'
import { PHONE, sizes, type View } from '../looks/inspect.ts'
import { type OpenScene, openScene } from '../looks/scene.ts'
import { scenes } from '../looks/screens.ts'
import { partOf } from '../support/sweeps.ts'
import { browserSuite, openChromium } from './browser.ts'

const viewsOf = (turn: number): View[] => {
  const [size, mode] = [sizes[turn % sizes.length]!, modes[turn % modes.length]!]
  return [{ size: turn % 2 === 0 ? PHONE : size, mode }]
}

/** A suite with a test for each screen of these scenes. */
export const screenSuite = (...names: string[]) => {
  const pages = browserSuite<{ browser: Browser }>('every page')
  let scene: OpenScene | undefined
  pages.before(async (t) => {
    t.browser = await openChromium()
  })
  pages.after(async (t) => {
    await scene?.close()
    await t.browser.close()
  })

  const all = scenes.flatMap(({ screens }) => screens)
  // A step that is prime to the numbers of sizes and modes.
  const audited = partOf(all, 7)
  for (const { server, screens } of scenes.filter(({ name }) => names.includes(name)))
    for (const screen of screens)
      pages(screen.name, async ({ browser }) => {
        if (screen === screens[0]) {
          await scene?.close()
          scene = await openScene(browser, server)
        }
        await scene!.show(screen)
        const isAudited = audited.includes(screen)
        assert.equal(await scene!.inspect(viewsOf(all.indexOf(screen)), { isAudited }), [])
      })

  return pages
}
