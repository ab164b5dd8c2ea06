/** `npm run bench -- pools FILE NODE`: what the readings of ZFS pools and Ceph cost a real node. */
import { resolve } from 'node:path'
import { minutes, systemClock } from '../lib/base/clock.ts'
import { tokenFor } from '../lib/base/config/cluster.ts'
import { loadConfig } from '../lib/base/config/config.ts'
import { messageOf } from '../lib/base/errors.ts'
import { silentLog } from '../lib/base/log.ts'
import { runProbe } from '../lib/cluster/probes/command.ts'
import { nodeTopics } from '../lib/cluster/probes/topics.ts'
import { createPoolReader } from '../lib/cluster/probes/zfs-pools.ts'
import { createProxmox, type Proxmox } from '../lib/cluster/proxmox/client.ts'
import type { Ssh } from '../lib/cluster/ssh/ssh.ts'
import { withSsh } from '../lib/startup/setup/doctor/ssh.ts'
import { root } from './frame.ts'
import { READ_CPU, sum } from './node-cpu.ts'

const TARGET_PERCENT = 0.1
const ROUNDS = 30
const { every, limit } = nodeTopics.zfsPools

/** A line for each disk of a pool: the pool, and how many reads and writes the disk has done. */
const READ_DISKS = `for pool in $(zpool list -H -o name); do
  for disk in $(zpool list -HPLv $pool | awk '$1 ~ /^.dev/ { print $1 }'); do
    echo $pool $(awk '{ print $1 + $5 }' /sys/class/block/\${disk##*/}/stat)
  done
done`

/** Returns whether the target is met. */
const report = async (ssh: Ssh, { health }: Proxmox, node: string): Promise<boolean> => {
  const run = (script: string) => runProbe(ssh, node, script, minutes(10))
  const cpuUs = async () => sum((await run(READ_CPU)).match(/\d+/g)!.map(Number))
  const readDisks = async () => (await run(READ_DISKS)).trim().split('\n')

  /** In percent of a core, beyond what the node uses in the same time without it. */
  const measure = async (name: string, read: () => Promise<unknown>): Promise<number> => {
    // The first reading after a start of Jarvis also asks for the room of an idle pool.
    await read()
    const disks = await readDisks()
    const [start, startedAt] = [await cpuUs(), systemClock.monotonic()]
    for (let round = 0; round < ROUNDS; round++) await read()
    const tookMs = systemClock.monotonic() - startedAt
    const busy = await cpuUs()
    await run(`sleep ${tookMs / 1000}`)
    const idle = (await cpuUs()) - busy
    const share = (busy - start - idle) / ROUNDS / 10 / every
    const touched = (await readDisks()).filter((line, i) => line !== disks[i])
    const pools = [...new Set(touched.map((line) => line.split(' ')[0]))].join(', ') || 'none'
    console.log(`${share.toFixed(3)} %  ${name} (pools whose disks were used meanwhile: ${pools})`)
    return share
  }

  const byApi = createPoolReader({ health, ssh: undefined, clock: systemClock, limit })
  const withSsh = createPoolReader({ health, ssh, clock: systemClock, limit })
  const alone = await measure('pools, by the API alone', () => byApi(node))
  const both = await measure('pools, by the API and SSH', () => withSsh(node))
  const ceph = await measure('Ceph', () => health.cluster.ceph({ node }))
  const added = both - alone + ceph
  console.log(
    `${added.toFixed(3)} %  of a core for SSH and Ceph (target: at most ${TARGET_PERCENT} %)`,
  )
  return added <= TARGET_PERCENT
}

try {
  const [file, node] = process.argv.slice(2)
  if (!file || !node)
    throw new Error('Name a configuration and a node: npm run bench -- pools jarvis.yaml pve1')
  const config = loadConfig({ root, env: { ...process.env, JARVIS_CONFIG: resolve(file) } })
  const cluster = config.cluster!
  const proxmox = createProxmox({
    clock: systemClock,
    log: silentLog,
    nodes: cluster.nodes,
    ca: cluster.ca,
    token: (role) => tokenFor(cluster, role),
  })
  process.exit((await withSsh(config, systemClock, (ssh) => report(ssh, proxmox, node))) ? 0 : 1)
} catch (error) {
  console.error(messageOf(error))
  process.exit(2)
}
