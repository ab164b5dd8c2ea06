/** `service_start` against what a real systemd says of its units. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock as clock } from '../../../lib/base/clock.ts'
import { serviceStart } from '../../../lib/tools/cures/service-start.ts'
import { calmEvening } from '../../support/snapshots.ts'

const units = suite('starting a service')

const recorded = (name: string) =>
  readFileSync(join(import.meta.dirname, `../../recordings/units/${name}.txt`), 'utf8')

type Node = { show: string; system?: string; curl?: number }

const prepare = (node: Node, service = 'backup') => {
  const exec = async (_host: string, words: string[]) => ({
    stdout: words[1] === 'show' ? node.show : (node.system ?? 'running\n'),
    code: words[0] === 'curl' ? (node.curl ?? 0) : 0,
  })
  const context = {
    clock,
    snapshot: calmEvening,
    ssh: { exec, host: (name: string) => ({ name }) },
  }
  return serviceStart.prepare(context as never, { node: 'pve', service }, {} as never)
}

units('a one-shot unit that has failed is repaired when it has run', async () => {
  const node = { show: recorded('failed') }
  const prepared = await prepare(node)
  assert.is(prepared.whyNot, undefined)
  node.show = recorded('oneshot-done')
  assert.not((await prepared.readBack(0, false)).asExpected, 'it looks the same if it never ran')
  const { signal } = new AbortController()
  await (await prepared.run({ stopped: signal, closing: signal })).outcome
  assert.equal(await prepared.readBack(0, false), {
    asExpected: true,
    text: 'backup on pve has finished successfully.',
  })
})

units('an API service is judged by its answer, not by its state', async () => {
  const show = recorded('active')
  assert.match((await prepare({ show }, 'pveproxy')).whyNot ?? '', /^Nothing to/)
  const hung = await prepare({ show, curl: 28 }, 'pveproxy')
  assert.equal(
    [hung.whyNot, hung.plan.before],
    [undefined, 'pveproxy on pve is active, but does not answer.'],
  )
})

units('a masked unit needs an approval', async () => {
  assert.is((await prepare({ show: recorded('masked') })).minimum?.tier, 'RED')
})

const refusals: [string, Node, RegExp][] = [
  ['a unit that does not exist', { show: recorded('not-found') }, /has no service backup/],
  ['an answer that is not understood', { show: 'Zugriff verweigert\n' }, /could not read/],
  ['a node that boots', { show: recorded('failed'), system: 'starting\n' }, /still booting/],
  ['a node that shuts down', { show: recorded('failed'), system: 'stopping\n' }, /shutting down/],
]
for (const [what, node, why] of refusals)
  units(`${what} is no reason to act`, async () =>
    assert.match((await prepare(node)).whyNot ?? '', why),
  )

units.run()
