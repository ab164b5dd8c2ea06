import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  createSealedSteps,
  STEP_LASTS,
} from '../../../../lib/safety/accounts/factors/sealed-steps.ts'
import { strongRandom as random } from '../../../../lib/safety/accounts/secret.ts'
import { fakeClock } from '../../../support/clock.ts'

const sealed = suite('sealed steps')

const step = { account: 'alice', next: '/guests' }

sealed('the browser keeps a step that it can neither read nor change', () => {
  const steps = createSealedSteps<typeof step>({ clock: fakeClock(), random })
  const text = steps.seal(step)
  assert.equal(steps.open(text), step)
  assert.not.match(Buffer.from(text, 'base64url').toString('latin1'), 'alice')
  for (let at = 0; at < text.length - 1; at += 1) {
    const changed = text.slice(0, at) + (text[at] === 'A' ? 'B' : 'A') + text.slice(at + 1)
    assert.is(steps.open(changed), undefined, `character ${at}`)
  }
  for (const wrong of [undefined, '', 'AAAA', text.slice(0, 30), '%']) assert.not(steps.open(wrong))
})

sealed('it is valid for ten minutes, and not after a restart', async () => {
  const clock = fakeClock()
  const steps = createSealedSteps<typeof step>({ clock, random })
  const text = steps.seal(step)
  await clock.advance(STEP_LASTS - 1)
  assert.ok(steps.open(text))
  assert.not(createSealedSteps({ clock, random }).open(text))
  await clock.advance(1)
  assert.not(steps.open(text))
})

sealed('it is used once, however it is written', () => {
  const steps = createSealedSteps<typeof step>({ clock: fakeClock(), random })
  const text = steps.seal(step)
  assert.ok(steps.use(text))
  for (const same of [text, `${text}=`, ` ${text}`]) {
    assert.not(steps.use(same))
    assert.not(steps.open(same))
  }
})

sealed.run()
