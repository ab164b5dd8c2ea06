/** Runs the script again in namespaces of its own: only loopback, and no process outlives it. */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, statfsSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'

/** tmpfs and ramfs (statfs(2)), where /proc/PID/io counts no writes. */
const IN_MEMORY = [0x01021994, 0x858458f6]

/** Returns an empty folder on a disk in the inner process. The outer one exits with the inner. */
export const isolate = async (): Promise<string> => {
  const folder = process.env.JARVIS_BENCH_FOLDER
  if (!folder) return process.exit(await runOn())
  // In a new network namespace even loopback is down.
  if (Object.keys(networkInterfaces()).length > 0)
    throw new Error('This is not a new network namespace. Unset JARVIS_BENCH_FOLDER.')
  execFileSync('ip', ['link', 'set', 'lo', 'up'])
  // The pipe closes however the outer process ends, and the kernel ends all others with this one.
  process.stdin.on('end', () => process.exit(1)).resume()
  return folder
}

const runOn = async (): Promise<number> => {
  const flags = ['--net', '--pid', '--mount-proc', '--fork', '--kill-child']
  if (process.getuid?.() !== 0) flags.push('--map-root-user')
  const trial = spawnSync('unshare', [...flags, 'ip', 'link', 'set', 'lo', 'up'])
  if (trial.status !== 0)
    throw new Error(
      `Nothing was started, because no network namespace can be created: ${trial.error?.message ?? String(trial.stderr).trim()}\n` +
        'The comparison needs Linux with `unshare` and `ip`, and root or user namespaces.',
    )
  const parent = process.env.TMPDIR ?? '/var/tmp'
  if (IN_MEMORY.includes(statfsSync(parent).type))
    throw new Error(`${parent} is in memory, which hides disk writes. Set TMPDIR to a disk.`)
  const folder = mkdtempSync(join(parent, 'jarvis-peers-'))
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
  const inner = spawn('unshare', [...flags, ...command], {
    env: { ...process.env, JARVIS_BENCH_FOLDER: folder, TMPDIR: folder },
    stdio: ['pipe', 'inherit', 'inherit'],
    detached: true,
  })
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => inner.stdin.end())
  const [code] = await once(inner, 'exit')
  rmSync(folder, { recursive: true, force: true })
  return code ?? 1
}
