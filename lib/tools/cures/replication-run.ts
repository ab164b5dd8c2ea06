import * as z from 'zod'
import { nodeInput } from '../find-target.ts'
import { nodeCure } from './node-cure.ts'

export const replicationRun = nodeCure({
  name: 'replication_run',
  title: 'Run a replication job now',
  description:
    'Copies the disks of a guest to the other node again, now instead of at the next try.',
  proof: 'the job has no failed tries',
  words: { noun: 'Replication', doing: 'being replicated' },
  input: () =>
    z.strictObject({
      node: nodeInput,
      job: z
        .string()
        .regex(/^[1-9]\d{2,8}-\d{1,5}$/, 'expected the id of a job')
        .meta({ description: 'Id of the replication job, such as 303-0.' }),
    }),
  part: ({ job }) => `replication ${job}`,
  expected: 'The copy on the other node is up to date.',
  undo: 'none; the copy is replaced by the next run anyway',
  stays: 'The guest keeps running',
  async look(read, { node, job }) {
    const { stdout } = await read(['pvesr', 'status'])
    // JobID Enabled Target LastSync NextSync Duration FailCount State
    const row = stdout.split('\n').find((line) => line.trim().startsWith(`${job} `))
    const failed = Number(row?.trim().split(/\s+/).at(-2) ?? Number.NaN)
    if (Number.isNaN(failed)) {
      const says = `${node} has no replication job ${job}.`
      return { isWell: false, says, whyNot: says }
    }
    return { isWell: failed === 0, says: `Job ${job} on ${node} has failed ${failed} times.` }
  },
  commands: ({ job }) => [{ words: ['pvesr', 'run', '--id', job] }],
})
