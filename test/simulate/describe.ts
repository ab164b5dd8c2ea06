/** A history in readable lines. */
import { type Act, type History, type Step, TRAITS } from './history.ts'

const UNITS: [string, number][] = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
]

const span = (ms: number): string => {
  const [unit, size] = UNITS.find(([, size]) => ms % size === 0) ?? ['s', 1000]
  return `${ms / size} ${unit}`
}

export const describeAct = (act: Act): string => {
  const chosen = 'choice' in act && act.choice > 0 ? ` (choice ${act.choice})` : ''
  switch (act.is) {
    case 'zfs':
      return `another tool does on ZFS: ${act.does} of ${act.vmid}`
    case 'owner':
      return `in Proxmox, on ${act.vmid}: ${act.does}${act.does === 'delete a backup' ? chosen : ''}`
    case 'request':
      return `request for ${act.vmid}: ${act.what}${chosen}${act.isLate ? ', not yet approved' : ''}`
    case 'kill': {
      const meanwhile = act.meanwhile.map((one) => `; meanwhile ${describeAct(one)}`).join('')
      const database = act.restoresDatabase ? ' with the saved database' : ''
      return `kill -9, back after ${span(act.ms)}${database}${meanwhile}`
    }
    case 'slow node':
      return `the node of ${act.vmid} answers after ${span(act.delayMs)}, for ${span(act.ms)}`
    case 'full storage':
      return `the storage for the ${act.of} of ${act.vmid} is full for ${span(act.ms)}`
    case 'clock jump':
      return `the clock of Jarvis jumps by ${span(act.ms)}`
    case 'stop':
      return `STOP for ${span(act.ms)}`
    case 'full database':
      return `the disk of Jarvis is full for ${span(act.ms)}`
    case 'crashes':
      return `the service of ${act.vmid} crashes ${act.times} times, three hours apart, and a day passes`
    case 'lost answer':
      return 'the answer to the next write is lost'
    default:
      return act.is
  }
}

const describeStep = ({ after, act }: Step): string =>
  `${after === 'idle' ? 'when idle' : `${after} moves later`}: ${describeAct(act)}`

export const describeHistory = ({ traits, steps }: History): string[] => [
  ...traits.map((trait) => `given: ${TRAITS[trait] ?? trait}`),
  ...steps.map(describeStep),
]
