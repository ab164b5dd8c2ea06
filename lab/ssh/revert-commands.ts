/** How the job of `change_revert` reads and restarts the units of a simulated guest. */
import { insideOf, type LabUnit, restartUnit } from '../world/insides.ts'
import { type Answer, lines, type Place } from '../world/place.ts'
import type { World } from '../world/world.ts'

const CONDITIONS: Record<string, string> = { active: 'running', failed: 'failed', inactive: 'off' }

const findUnits = (words: string[], { guest }: Place): LabUnit[] =>
  insideOf(guest!).units.filter(({ name }) => words.includes(`unit:${name}`))

const describeRun = ({ name, state, runs }: LabUnit): string =>
  `unit:${name} ${CONDITIONS[state] ?? 'starting'} ${runs}`

export const revertScripts: Record<
  string,
  (words: string[], place: Place, world: World) => Answer
> = {
  'revert-states': (words, place) => lines(...findUnits(words, place).map(describeRun), 'end'),
  'revert-restart'(words, place, world) {
    for (const unit of findUnits(words, place)) restartUnit(unit, world.now())
    return lines('end')
  },
}
