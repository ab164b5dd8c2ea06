/** How the job of `change_revert` reads and restarts the units of a simulated guest. */
import { insideOf, type LabUnit } from '../world/insides.ts'
import { type Answer, lines, type Place } from '../world/place.ts'

const CONDITIONS: Record<string, string> = { active: 'running', failed: 'failed', inactive: 'off' }

const findUnits = (words: string[], { guest }: Place): LabUnit[] =>
  insideOf(guest!).units.filter(({ name }) => words.includes(`unit:${name}`))

const describeRun = ({ name, state, runs }: LabUnit): string =>
  `unit:${name} ${CONDITIONS[state] ?? 'starting'} ${runs}`

export const revertScripts: Record<string, (words: string[], place: Place) => Answer> = {
  'revert-states': (words, place) => lines(...findUnits(words, place).map(describeRun), 'end'),
  'revert-restart'(words, place) {
    for (const unit of findUnits(words, place)) {
      unit.runs += 1
      unit.state = unit.isBroken ? 'failed' : 'active'
    }
    return lines('end')
  },
}
