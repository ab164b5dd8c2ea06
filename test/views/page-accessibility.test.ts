/** The rendered pages have enough contrast on every background, and all components are accessible. */
import * as assert from 'uvu/assert'
import { violations } from '../browser/accessibility.ts'
import { drawn, drawnSuite, opened } from './drawn-pages.ts'

const looks = drawnSuite('accessibility of the drawn pages')

// The real pages of the other drawings have this check in hud-accessibility and browser/pages*.
looks('the specimen of all components passes the accessibility check', async (t) => {
  for (const [mode, width] of [
    ['calm', 1920],
    ['hud', 360],
  ] as const)
    await opened(
      t,
      `/specimen/${mode}`,
      { viewport: { width, height: 1080 }, hasTouch: width === 360 },
      async (page) => assert.equal(await violations(page), [], `${mode} ${width}`),
    )
})

looks(
  'text is readable on the brightest background, with a contrast of 7:1 in the contrast mode',
  async (t) => {
    const solid = `for (const name of ['--glass', '--page', '--bar', '--panel', '--bg'])
    document.documentElement.style.setProperty(name, '#132a36')`
    for (const name of Object.keys(drawn)) {
      await opened(t, `/${name}/hud`, { viewport: { width: 1920, height: 1080 } }, async (page) => {
        await page.evaluate(solid)
        assert.equal(await violations(page, 'color-contrast'), [], name)
      })
      await opened(
        t,
        `/${name}/contrast`,
        { viewport: { width: 1920, height: 1080 } },
        async (page) => assert.equal(await violations(page, 'color-contrast-enhanced'), [], name),
      )
    }
  },
)

looks.run()
