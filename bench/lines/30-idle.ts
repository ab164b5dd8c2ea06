import { paths } from '../../lib/base/urls.ts'
import { isLive, sitDown } from '../../test/browser/browser.ts'
import type { ServedJarvis } from '../../test/support/served-jarvis.ts'
import { DESK, loadOf, TRANSFERRED_KB, withBrowser } from '../browser.ts'
import { atMost, type Line, pause } from '../frame.ts'

/** Proxmox has new figures every 10 s, so this covers two updates of every row. */
const WINDOW_MS = 20_000
/** Chromium compiles scripts and collects garbage for some seconds after a page has loaded. */
const SETTLE_MS = 15_000

/** What an open HUD costs while only loads change. Chromium draws without a GPU here. */
export const line: Line = {
  id: 30,
  name: 'idle HUD',
  run: ({ quick }) =>
    withBrowser(async ({ browser, serve }) => {
      const scale = quick ? 0.1 : 1
      const weights: number[] = []
      const hudLoad = async (jarvis: ServedJarvis) => {
        const { page } = await sitDown(browser, jarvis, paths.hud(), { ...DESK, isApart: true })
        await isLive(page)
        await pause(SETTLE_MS * scale)
        const load = await loadOf(browser, WINDOW_MS * scale)
        weights.push(await page.evaluate<number>(TRANSFERRED_KB))
        await page.context().close()
        return load
      }
      const blankPage = await browser.newPage(DESK)
      const [small, large] = [await serve(5), await serve(800)]
      await pause((SETTLE_MS * scale) / 3)
      const blank = await loadOf(browser, (WINDOW_MS * scale) / 2)
      await blankPage.close()
      const claim = (id: string, guests: number, load: number) => ({
        id,
        what: `CPU of an idle HUD with ${guests} guests, above a blank page`,
        value: load - blank,
        unit: '%',
        note: `${load.toFixed(2)} % of a core, blank ${blank.toFixed(2)} %`,
      })
      return [
        atMost(1, claim('30', 5, await hudLoad(small))),
        atMost(2, claim('30b', 800, await hudLoad(large))),
        atMost(200, {
          id: '30c',
          what: 'first load of the HUD, the larger of both',
          value: Math.max(...weights),
          unit: 'kB',
        }),
      ]
    }),
}
