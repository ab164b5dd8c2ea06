import * as z from 'zod'
import { nodeInput } from '../find-target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { type CureReading, nodeCure, type ReadOnNode } from './node-cure.ts'
import { readMatch } from './reading.ts'

const TRACKING =
  /^Reference ID +: (\w{8}) .*^System time +: (\d+\.\d+) seconds (fast|slow) .*^Leap status +: ([\w ]+)\n/ms
/** The id of `local` in chrony.conf: the node is its own time server. */
const OWN_CLOCK = '7F7F0101'
/** A line of `chronyc sources` whose fifth column, Reach, is not 0. */
const REACHED = /^[\^=#]\S \S+ +\d+ +-?\d+ +[1-7]/m

/** Without a time server, and for minutes after a jump of the clock, chrony reports an offset of 0. */
export const readClock = async (read: ReadOnNode, node: string): Promise<CureReading> => {
  const refuse = (says: string) => ({ isWell: false, says, whyNot: says })
  const { code, stdout } = await read(['chronyc', '-n', 'sources'])
  if (code !== 0) return refuse(`chrony does not answer on ${node}, so the right time is unknown.`)
  const [, source, offset, side, leap] = await readMatch(
    read,
    ['chronyc', '-n', 'tracking'],
    TRACKING,
  )
  if (!REACHED.test(stdout))
    return refuse(
      `${node} reaches no time server. Check its DNS, UDP port 123 and: chronyc sources`,
    )
  if (leap === 'Not synchronised' || source === OWN_CLOCK)
    return {
      isWell: false,
      says: `The clock of ${node} is not synchronised with its time servers.`,
    }
  const says = `The clock of ${node} is ${Number(offset).toFixed(1)} s ${side}, by its time servers.`
  return { isWell: Number(offset) < 1, says }
}

export const timeSync = nodeCure({
  name: 'time_sync',
  title: 'Sync the clock of a node',
  description: 'Steps the clock of a node to the time of its NTP servers (chrony).',
  proof: 'chrony follows a time server, and the clock differs by less than a second',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'the time servers of the node keep its clock right',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: { action: 'Set the {label}', button: 'Set', noun: 'Setting', doing: 'being set' },
  input: () => z.strictObject({ node: nodeInput }),
  part: () => 'clock',
  expected: 'The clock differs by less than a second.',
  undo: 'none; the time servers keep it right',
  stays: 'All guests keep running',
  look: (read, { node }) => readClock(read, node),
  // Measure now, wait up to 30 s for the result, and step instead of slewing for hours.
  commands: () => [
    { words: ['chronyc', 'burst', '4/4'] },
    { words: ['chronyc', 'waitsync', '30', '0', '0', '1'] },
    { words: ['chronyc', 'makestep'] },
  ],
})
