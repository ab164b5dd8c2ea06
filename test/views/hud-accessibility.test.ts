/** The HUD passes the accessibility check in each mode and in every state of a cluster. */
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

hud('every other state passes the check too', async (t) => {
  const { calm: _, 'node off': __, ...others } = scenes
  for (const [name, snapshot] of Object.entries(others))
    await opened(t, snapshot(), 'hud', DESK, async (page) =>
      assert.equal((await violations(page)).slice(0, 5), [], name),
    )
})

hud.run()
