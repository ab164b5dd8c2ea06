/** `npm run bench -- look FILE NODE [VMID…]`: what looking into containers costs a real node. */
import { resolve } from 'node:path'
import { minutes, seconds, systemClock } from '../lib/base/clock.ts'
import { loadConfig } from '../lib/base/config/config.ts'
import { messageOf } from '../lib/base/errors.ts'
import { parseLook } from '../lib/cluster/inside/parse.ts'
import { LOOK } from '../lib/cluster/inside/script.ts'
import { runOn } from '../lib/cluster/machine.ts'
import { runProbe } from '../lib/cluster/probes/command.ts'
import type { Ssh } from '../lib/cluster/ssh/ssh.ts'
import { withSsh } from '../lib/startup/setup/doctor/ssh.ts'
import { pause, root } from './frame.ts'

const ROUNDS = 41
const TIME_LIMIT_MS = seconds(25)
const TARGET = { containers: 30, everyMs: minutes(5), percent: 2 }

/** The root control group counts everything: sshd, the shell, lxc-attach and the daemons that answer. */
const cpuMsOf = async (ssh: Ssh, node: string): Promise<number> => {
  const stat = await runProbe(ssh, node, 'cat /sys/fs/cgroup/cpu.stat', TIME_LIMIT_MS)
  return Number(/usage_usec (\d+)/.exec(stat)?.[1]) / 1000
}

/** CPU time in ms of one look, less that of an equally long pause after it. */
const measure = async (ssh: Ssh, node: string, vmid: number) => {
  const costs: number[] = []
  while (costs.length < ROUNDS) {
    const before = await cpuMsOf(ssh, node)
    const began = performance.now()
    const call = { script: LOOK, timeoutMs: TIME_LIMIT_MS }
    const { stdout } = await runOn(ssh, { node, kind: 'lxc', vmid }, call)
    // Throws if the look is incomplete, which would be cheaper.
    parseLook(stdout, Date.now())
    const ms = performance.now() - began
    const between = await cpuMsOf(ssh, node)
    await pause(ms)
    costs.push(between - before - ((await cpuMsOf(ssh, node)) - between))
  }
  costs.sort((a, b) => a - b)
  const quartile = (n: number) => Math.round(costs[(n * (ROUNDS - 1)) / 4]!)
  return { low: quartile(1), median: quartile(2), high: quartile(3) }
}

/** Returns whether the target is met. */
const report = async (ssh: Ssh, node: string, chosen: string[]): Promise<boolean> => {
  const running = (await runProbe(ssh, node, 'lxc-ls --running -1', TIME_LIMIT_MS)).split('\n')
  const vmids = chosen.length > 0 ? chosen : running.filter((name) => /^\d+$/.test(name))
  if (vmids.length === 0 || !vmids.every((vmid) => running.includes(vmid)))
    throw new Error(`These containers must run on ${node}: ${chosen.join(', ') || 'at least one'}.`)
  const share = (ms: number) => (100 * TARGET.containers * ms) / TARGET.everyMs
  const line = (name: string, ms: number) =>
    `${name}: ${ms.toFixed(0)} ms of CPU a look; ${TARGET.containers} of them every ${TARGET.everyMs / minutes(1)} min: ${share(ms).toFixed(2)} % of a core`
  let mean = 0
  let isSteady = true
  for (const vmid of vmids) {
    const { low, median, high } = await measure(ssh, node, Number(vmid))
    console.log(`${line(vmid, median)} (median of ${ROUNDS}; quartiles ${low} and ${high} ms)`)
    mean += median / vmids.length
    isSteady &&= high - low < median
  }
  if (!isSteady) throw new Error('The load of the node varies too much for a result.')
  console.log(`${line('mean', mean)} (target: at most ${TARGET.percent} %)`)
  return share(mean) <= TARGET.percent
}

try {
  const [file, node, ...chosen] = process.argv.slice(2)
  if (!file || !node) throw new Error('Usage: npm run bench -- look FILE NODE [VMID…]')
  const config = loadConfig({ root, env: { ...process.env, JARVIS_CONFIG: resolve(file) } })
  process.exitCode = (await withSsh(config, systemClock, (ssh) => report(ssh, node, chosen)))
    ? 0
    : 1
} catch (error) {
  console.error(messageOf(error))
  process.exitCode = 2
}
