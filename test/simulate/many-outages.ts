/** `npm run bench -- outages`: the CPU time of Jarvis when a quarter of the applications fail at once. */
import { createCast } from '../../lab/world/default-cluster.ts'
import { insideOf } from '../../lab/world/insides.ts'
import { minutes, seconds } from '../../lib/base/clock.ts'
import { checkShape } from '../../lib/base/config/checks.ts'
import { openStage } from '../support/stage.ts'

const SIZES = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [30, 300]
const MOST_RATIO = 12

const readCpu = (): number => {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6
}

/** Returns the seconds of CPU time of the first minute, the simulated cluster included. */
const measure = async (guests: number): Promise<number> => {
  const cast = (now: number) => {
    const made = createCast({ nodes: Math.ceil(guests / 30), guests, now, seed: 1 })
    for (const guest of made.guests) {
      guest.data = { services: [{ name: `app${guest.vmid}`, tcp: [8080] }] }
      Object.assign(guest, { kind: 'lxc', states: [{ at: 0, status: 'running', since: 1 }] })
    }
    return made
  }
  const stage = await openStage({ cast, marks: {}, safety: { level: 3 } })
  const { world, checks, incidents } = stage
  const all = world.guests.filter(({ isTemplate }) => !isTemplate)
  checks.start()
  const toCheck = ({ vmid, net }) => ({
    name: `app${vmid}`,
    http: `http://${net.ip}:8080/`,
    guest: vmid,
    everySeconds: 20,
  })
  checks.add(
    all.map((guest) => ({ definition: checkShape.parse(toCheck(guest)) })),
    'bench',
  )
  await stage.pass(minutes(4))
  const failing = all.filter((_, index) => index % 4 === 0)
  for (const guest of failing)
    Object.assign(insideOf(guest).units[0], { state: 'failed', isBroken: true })
  let passes = 0
  stage.bus.on('problems.found', () => (passes += 1))
  const before = readCpu()
  await stage.pass(seconds(60))
  const took = readCpu() - before
  const found = incidents.active().filter(({ kind }) => kind === 'check.down').length
  console.log(
    `${guests} guests: ${took.toFixed(2)} s, ${passes} passes of the rules, ${found} incidents for ${failing.length} failures`,
  )
  await stage.close()
  return took
}

// The first run pays for the compilation of the code.
await measure(SIZES[0])
const times: number[] = []
for (const size of SIZES) times.push(await measure(size))
const ratio = times.at(-1) / times[0]
console.log(`The ratio is ${ratio.toFixed(1)} (target: at most ${MOST_RATIO}).`)
process.exit(ratio <= MOST_RATIO ? 0 : 1)
