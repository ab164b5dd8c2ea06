/** `npm run bench -- node FILE NODE`: the CPU time that Jarvis adds on a real node. Takes 18 minutes. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join, resolve } from 'node:path'
import { hours, minutes, seconds, systemClock } from '../lib/base/clock.ts'
import { loadConfig } from '../lib/base/config/config.ts'
import { messageOf } from '../lib/base/errors.ts'
import { runProbe } from '../lib/cluster/probes/command.ts'
import type { Ssh } from '../lib/cluster/ssh/ssh.ts'
import { withSsh } from '../lib/startup/setup/doctor/ssh.ts'
import { root } from './frame.ts'
import { GROUPS, READ_CPU, sum } from './node-cpu.ts'

const TARGET_PERCENT = 1
const IDLE_MS = minutes(2)
const START_MS = minutes(1)
/** Contains each probe that runs every 15 minutes or more often. */
const STEADY_MS = minutes(15)

/** The share of a core in percent that each group uses while `ms` pass. */
const measure = async (ssh: Ssh, node: string, ms: number): Promise<number[]> => {
  // One command keeps the connection open; another login would count.
  const script = `${READ_CPU} && sleep ${ms / 1000} && ${READ_CPU}`
  const us = (await runProbe(ssh, node, script, ms + seconds(25))).match(/\d+/g)!.map(Number)
  return GROUPS.map((_, i) => (us[GROUPS.length + i]! - us[i]!) / 10 / ms)
}

/** Returns whether the target is met. */
const report = async (ssh: Ssh, node: string, env: NodeJS.ProcessEnv): Promise<boolean> => {
  // The login is no part of the idle node.
  await measure(ssh, node, seconds(5))
  const idle = await measure(ssh, node, IDLE_MS)
  const added = async (ms: number) => (await measure(ssh, node, ms)).map((n, i) => n - idle[i]!)
  const starting = added(START_MS)
  const jarvis = spawn(join(root, 'jarvis'), ['serve'], { env, stdio: ['ignore', 'ignore', 2] })
  const exited = once(jarvis, 'exit')
  const failed = exited.then(() => Promise.reject(new Error('Jarvis has ended too early.')))
  try {
    const start = await Promise.race([starting, failed])
    const steady = await Promise.race([added(STEADY_MS), failed])
    // The start runs every probe once, so it stands for the slow ones, with some to spare.
    const slow = (sum(start) * START_MS) / hours(1)
    const total = sum(steady) + slow
    const line = (share: number, name: string) => console.log(`${share.toFixed(2)} %  ${name}`)
    for (const [i, name] of GROUPS.entries()) line(steady[i]!, name)
    line(slow, 'the first minute, counted once an hour')
    line(total, `of a core in all (target: at most ${TARGET_PERCENT} %)`)
    return total <= TARGET_PERCENT
  } finally {
    jarvis.kill()
    await exited
  }
}

try {
  const [file, node] = process.argv.slice(2)
  if (!file || !node)
    throw new Error(
      'Stop Jarvis, then name its configuration and a node: npm run bench -- node jarvis.yaml pve1',
    )
  const env = { ...process.env, JARVIS_CONFIG: resolve(file) }
  const config = loadConfig({ root, env })
  process.exit((await withSsh(config, systemClock, (ssh) => report(ssh, node, env))) ? 0 : 1)
} catch (error) {
  console.error(messageOf(error))
  process.exit(2)
}
