/**
 * Records the running updates of a release for `open-updates.test.ts`. The code of that release plays each case in
 * its own simulated cluster, and is killed at the begin of a step.
 *
 *     node --import tsx test/releases/record-updates.ts CHECKOUT NAME [CASE_THAT_IT_LACKS…]
 */

import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { brotliCompressSync } from 'node:zlib'
import { load, readRows } from './former-scene.ts'

const { updateSuite } = await load('test/support/update-scene.ts')
const { publishImage } = await load('lab/world/images.ts')
const { open } = updateSuite('recording')

const publishRelease = (t) => {
  t.world.guest(302).data = { ...t.world.guest(302).data, release: 'debian 12' }
  return { release: true }
}
const publishBadImage = (t) => {
  publishImage(t.world, 302, 'wiki:1', { isBad: true })
  return { images: true }
}
const publishBadPackage = (t) => {
  t.publish('2')
  t.breakUpdate()
}

const CASES = [
  ['nothing', () => {}, ['Check before']],
  [
    'good',
    (t) => void t.publish('2'),
    ['Check before', 'Snapshot', 'Install', 'Restart', 'Result'],
  ],
  ['bad', publishBadPackage, ['Check after', 'Roll back', 'Result']],
  ['release', publishRelease, ['Restart', 'Reboot', 'Check after']],
  ['bad image', publishBadImage, ['Roll back', 'Result']],
] as const

const [release, ...lacking] = process.argv.slice(3)
const cases = {}
for (const [name, publish, moments] of CASES.filter(([name]) => !lacking.includes(name)))
  for (const moment of moments) {
    const t = await open()
    const { scene, world } = t
    await t.killAt(moment, 'guest_update', { vmids: [302], ...publish(t) })
    await t.kill()
    const rows = await readRows(scene.machine.data)
    cases[`${name}: ${moment}`] = {
      at: scene.clock.now(),
      guest: world.guest(302),
      unit: t.unit(),
      rows,
    }
    rmSync(scene.machine.data, { recursive: true })
    console.log(`${name}: ${moment}`)
  }
const packed = brotliCompressSync(JSON.stringify(cases))
writeFileSync(join(import.meta.dirname, release, 'open-updates.json.br'), packed)
process.exit()
