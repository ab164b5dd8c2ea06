/** Proxmox answers with the new value of a setting before that is in effect. */
import * as assert from 'uvu/assert'
import { seconds } from '../../../lib/base/clock.ts'
import { person } from '../../support/actions.ts'
import { browserOf } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('pending settings', { isDemo: true, isIdle: true })

test('the page of a VM says that its new memory waits for its next start', async () => {
  const stage = await open()
  const alice = await browserOf(stage, stage.website().site)
  assert.not.match(await alice.read('/guests/103?as=text'), 'next start')
  const args = { vmid: 103, memoryMiB: 20 * 1024 }
  await stage.tools.call({ tool: 'guest_configure', args, caller: person })
  await stage.pass(seconds(10))
  for (const path of ['/guests/103', '/guests/103?as=text'])
    assert.match(await alice.read(path), /20\sGiB[^<\n]* \(pending until its next start\)/)
  assert.equal(JSON.parse(await alice.read('/guests/103?as=json')).pending, ['memory'])
})

test.run()
