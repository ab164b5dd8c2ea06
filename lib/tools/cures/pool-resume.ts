import * as z from 'zod'
import { nodeInput } from '../find-target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { nodeCure } from './node-cure.ts'

export const poolResume = nodeCure({
  name: 'pool_resume',
  title: 'Resume a suspended ZFS pool',
  description:
    'Runs zpool clear for a pool that ZFS has suspended, once its disks are connected again. Refuses any other pool.',
  proof:
    'its waiting writes reach the disks, and the kernel then reports the pool as online or degraded',
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'it writes to disks that have just failed' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: { action: 'Resume {label}', button: 'Resume', noun: 'Resume', doing: 'being resumed' },
  input: () =>
    z.strictObject({
      node: nodeInput,
      pool: z
        .string()
        .regex(/^[a-zA-Z][\w.:-]{0,63}$/, 'expected the name of a ZFS pool')
        .meta({ description: 'Such as tank.' }),
    }),
  part: ({ pool }) => `pool-${pool}`,
  partName: 'the suspended pool',
  expected: 'If its disks are connected, the pool finishes the writes that wait.',
  undo: 'none',
  goes: 'The error counters of its disks are reset',
  stays: 'All data and snapshots',
  async look(read, { node, pool }) {
    // zpool itself can hang on a suspended pool, while this file takes no lock.
    const { stdout } = await read(['cat', `/proc/spl/kstat/zfs/${pool}/state`])
    const state = /^([A-Z]+)\n$/.exec(stdout)?.[1]?.toLowerCase() ?? 'not imported'
    const says = `The pool ${pool} on ${node} is ${state}.`
    const isWell = state === 'online' || state === 'degraded'
    return { isWell, says, whyNot: state === 'suspended' ? undefined : says }
  },
  // The pool is online right after zpool clear. Only the writes that have waited show whether its disks work.
  commands: ({ pool }) => [{ words: ['zpool', 'clear', pool] }, { words: ['zpool', 'sync', pool] }],
})
