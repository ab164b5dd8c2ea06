import * as z from 'zod'
import { nodeInput } from '../find-target.ts'
import { nodeCure } from './node-cure.ts'

/** `System time     : 42.000012 seconds slow of NTP time` */
const OFFSET = /^System time\s*:\s*([\d.]+) seconds (fast|slow)/m

export const timeSync = nodeCure({
  name: 'time_sync',
  title: 'Set the clock of a node',
  description: 'Sets the clock of a node at once to the time of its time servers (chrony).',
  proof: 'the clock differs by less than a second',
  words: { noun: 'Setting', doing: 'being set' },
  input: () => z.strictObject({ node: nodeInput }),
  part: () => 'clock',
  expected: 'The clock differs by less than a second.',
  undo: 'none; the time servers keep it right',
  stays: 'All guests keep running',
  async look(read, { node }) {
    const { code, stdout } = await read(['chronyc', '-n', 'tracking'])
    const [, offset, side] = OFFSET.exec(stdout) ?? []
    if (code !== 0 || offset === undefined)
      return {
        isWell: false,
        says: `The clock of ${node} is not kept by chrony.`,
        whyNot: `chrony does not answer on ${node}, so the right time is unknown.`,
      }
    const ahead = Number(offset)
    return { isWell: ahead < 1, says: `The clock of ${node} is ${ahead.toFixed(1)} s ${side}.` }
  },
  commands: () => [{ words: ['chronyc', 'makestep'] }],
})
