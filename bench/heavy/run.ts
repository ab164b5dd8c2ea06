/** `npm run bench -- heavy [NAME…]`: puts the server under extreme loads. Exit code 1 if one breaks it. */
import { approvals, events, guests, messages, terminals } from './much-data.ts'
import { slowLine } from './slow-line.ts'
import { smallMachine } from './small-machine.ts'

const loads = new Map(
  Object.entries({
    guests,
    events,
    messages,
    approvals,
    terminals,
    'slow-line': slowLine,
    'small-machine': smallMachine,
  }),
)

const wanted = process.argv.length > 2 ? process.argv.slice(2) : [...loads.keys()]
if (!wanted.every((name) => loads.has(name))) {
  console.error(`No such load. Loads: ${[...loads.keys()].join(', ')}.`)
  process.exit(2)
}
for (const name of wanted) {
  console.log(name)
  await loads.get(name)!().catch((error) => {
    console.error(error)
    process.exitCode = 1
  })
}
process.exit()
