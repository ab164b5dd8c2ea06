/** Microseconds of each decision of the command policy. */
import { spawnSync } from 'node:child_process'
import { createCommandPolicy } from '../../lib/safety/commands/command-policy.ts'
import { answering, moment } from '../frame.ts'

const policy = createCommandPolicy()

answering({
  /** Microseconds of each start of `true`. */
  spawn: () =>
    Array.from({ length: 20 }, () => {
      const since = moment()
      spawnSync('true')
      return (moment() - since) * 1000
    }),
  decide({ times, lines }: { times: number; lines: string[] }) {
    const took: number[] = []
    for (let round = 0; round < times; round++)
      for (const line of lines) {
        const since = process.hrtime.bigint()
        policy.judge(line)
        took.push(Number(process.hrtime.bigint() - since) / 1000)
      }
    return took
  },
})
