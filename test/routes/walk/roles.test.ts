/** Each role presses each kind of button of the demo, and sends each form empty, wrong and twice. `WALK=1` prints each answer. */
import * as assert from 'uvu/assert'
import { test } from '../../support/uvu.ts'
import { walk } from './walk.ts'

for (const [role, least] of [
  ['view', 5],
  ['operate', 50],
  ['admin', 100],
] as const)
  test(`no form of the role ${role} ends on an error page, loses input, hides its reason or is forbidden`, async () => {
    const { faults, pressed } = await walk(role)
    assert.is(faults.join('\n'), '')
    assert.ok(pressed.length >= least, `only ${pressed.length} kinds of button were pressed`)
  })

test.run()
