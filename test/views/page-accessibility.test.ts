/** The rendered pages pass the accessibility check in each mode, with enough contrast on every background. */
import * as assert from 'uvu/assert'
import { violations } from '../browser/accessibility.ts'
import { drawn, drawnSuite, opened } from './drawn-pages.ts'

const looks = drawnSuite('accessibility of the drawn pages')

// The colours of the two dark modes on a desktop are the subject of the last test.
for (const name of Object.keys(drawn))
  looks(`${name} passes the accessibility check`, async (t) => {
    for (const [mode, width] of [
      ['calm', 1920],
      ['hud', 360],
    ] as const)
      await opened(
        t,
        `/${name}/${mode}`,
        { viewport: { width, height: 1080 }, hasTouch: width === 360 },
        async (page) => assert.equal(await violations(page), [], `${name} ${mode} ${width}`),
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
