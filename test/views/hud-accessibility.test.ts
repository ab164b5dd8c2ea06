/** The HUD passes the accessibility check in each mode and in every state of a cluster, and fits its window. */
import * as assert from 'uvu/assert'
import { modes } from '../../views/components/navigation.ts'
import { violations } from '../browser/accessibility.ts'
import { DESK, hudSuite, opened, PHONE, scenes } from './hud-stage.ts'

const hud = hudSuite('accessibility of the HUD')

for (const mode of modes)
  hud(`in ${mode} it passes the accessibility check, on a desktop and on a phone`, async (t) => {
    const [first, second] = mode === 'hud' ? [DESK, PHONE] : [PHONE, DESK]
    for (const [scene, options] of [
      ['calm', first],
      ['node off', second],
    ] as const)
      await opened(t, scenes[scene](), mode, options, async (page) =>
        assert.equal(await violations(page), [], `${scene} ${options.viewport?.width}`),
      )
  })

for (const [name, snapshot] of Object.entries(scenes))
  hud(`the state "${name}" passes the check, and is no wider than its window`, (t) =>
    opened(t, snapshot(), 'hud', DESK, async (page) => {
      // The tests above have checked this one.
      if (name !== 'calm') assert.equal((await violations(page)).slice(0, 5), [])
      for (const width of [1920, 1366, 1100, 768, 360, 320]) {
        await page.setViewportSize({ width, height: 900 })
        const needed = await page.evaluate<number>('document.documentElement.scrollWidth')
        assert.ok(needed <= width, `at ${width} it needs ${needed}`)
      }
    }),
  )

hud.run()
