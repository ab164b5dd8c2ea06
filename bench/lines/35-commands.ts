import { spawnSync } from 'node:child_process'
import {
  alternate,
  atMost,
  bareEnv,
  type Line,
  median,
  moment,
  type Result,
  ratio,
  root,
} from '../frame.ts'
import { startProduct, withoutCluster } from '../start/start.ts'

/** Milliseconds of a whole process. Throws unless it exits with `code`. */
const timed =
  (env: NodeJS.ProcessEnv, args: string[], code = 0) =>
  async () => {
    const began = moment()
    const { status, stderr } = spawnSync(process.execPath, args, {
      cwd: root,
      env: { ...bareEnv(), ...env },
    })
    if (status !== code) throw new Error(`${args.join(' ')} exited with ${status}: ${stderr}`)
    return moment() - began
  }

const measure = async (env: NodeJS.ProcessEnv, rounds: number): Promise<Result[]> => {
  const ms = await alternate(
    {
      bare: timed(env, ['-e', '1']),
      // The cluster does not answer, which is a problem.
      status: timed(env, ['jarvis', 'status'], 1),
      alive: timed(env, ['dist/jarvis.js', 'status', '--alive']),
      help: timed(env, ['jarvis', '--help']),
      tool: timed(env, ['jarvis', 'tool', 'guest_list', '--dry-run']),
    },
    rounds,
  )
  const claim = (id: string, what: string, own: number[]) =>
    atMost(2, {
      id,
      what: `${what}, to node -e 1`,
      value: ratio(own, ms.bare),
      note: `${median(own).toFixed(0)} ms, bare ${median(ms.bare).toFixed(0)}`,
    })
  return [
    claim('35', 'jarvis status', ms.status),
    claim('35b', 'health check of the container', ms.alive),
    claim('35c', 'jarvis --help', ms.help),
    claim('35d', 'jarvis tool', ms.tool),
  ]
}

export const line: Line = {
  id: 35,
  name: 'commands',
  async run({ rounds }) {
    let results: Result[] = []
    await withoutCluster((env) =>
      startProduct(env, async () => {
        results = await measure(env, rounds * 2)
      }),
    )
    return results
  },
}
