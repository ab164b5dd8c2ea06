/** `npm run bench:peers [-- --pulse BINARY] [--pegaprox FOLDER] [--python PROGRAM] [--quick]` */
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { startLab } from '../../lab/lab.ts'
import { createCleanup } from '../../lib/base/cleanup.ts'
import { messageOf } from '../../lib/base/errors.ts'
import { silentLog } from '../../lib/base/log.ts'
import { openChromium } from '../../test/browser/browser.ts'
import { DESK } from '../browser.ts'
import { measure } from './measure.ts'
import { jarvis, pegaprox, pulse } from './programs.ts'

const { values } = parseArgs({
  options: {
    pulse: { type: 'string' },
    pegaprox: { type: 'string' },
    python: { type: 'string', default: 'python3' },
    quick: { type: 'boolean', default: false },
  },
})
const { quick } = values

// The port of Proxmox, because the cluster names its other nodes without one.
const lab = await startLab({ nodes: 16, guests: 800, port: 8006, keepsConnections: true })
const names = lab.nodes.flatMap((node) => lab.world.guestsOn(node.name).map(({ name }) => name))
// Only numbered names, which no heading or logo has.
const guestNames = new RegExp(`^(${names.filter((name) => /\d$/.test(name)).join('|')})$`)
const programs = [
  jarvis(lab),
  ...(values.pulse ? [pulse(lab, resolve(values.pulse))] : []),
  ...(values.pegaprox ? [pegaprox(lab, resolve(values.pegaprox), values.python)] : []),
]
const browser = await openChromium()
const table: Record<string, object> = {}
for (const program of programs) {
  const cleanup = createCleanup(silentLog)
  const page = await browser.newPage({ ...DESK, ignoreHTTPSErrors: true })
  try {
    const figures = await measure(program, {
      page,
      guestNames,
      quick,
      rounds: quick ? 1 : 5,
      onStop: cleanup.add,
    })
    table[program.name] = Object.fromEntries(
      Object.entries(figures).map(([what, value]) => [what, Number(value.toPrecision(3))]),
    )
  } catch (error) {
    process.exitCode = 1
    console.error(`${program.name} was not measured. ${messageOf(error)}`)
  }
  await page.close()
  await cleanup.run()
}
await browser.close()
await lab.stop()
console.table(table)
if (!values.pulse) console.log('To measure Pulse, add --pulse BINARY.')
if (!values.pegaprox) console.log('To measure PegaProx, add --pegaprox FOLDER.')
