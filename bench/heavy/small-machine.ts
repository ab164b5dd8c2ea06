/** Build and server on one core, with half of 512 MB as heap. Memory is measured, not limited. */
import { spawn, spawnSync } from 'node:child_process'
import { paths } from '../../lib/base/urls.ts'
import { pause, root } from '../frame.ts'
import { createToken } from '../load/installation.ts'
import { createViewers, HUD_STREAM, times } from '../load/viewers.ts'
import { visitPages, withSite } from './site.ts'

const SMALL = ['taskset', '-c', '0', 'env', 'NODE_OPTIONS=--max-old-space-size=256'] as const

/** Pages that the processes share count once for each. */
const sessionMb = (pid: number) =>
  String(spawnSync('ps', ['-o', 'rss=', '-s', String(pid)]).stdout)
    .split('\n')
    .reduce((sum, kB) => sum + Number(kB) / 1024, 0)

const build = async () => {
  const [program, ...args] = SMALL
  // The build sets this limit by itself only on a machine that really is small.
  const child = spawn(program, [...args, 'GOMEMLIMIT=160MiB', 'npm', 'run', 'build'], {
    cwd: root,
    detached: true,
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  let most = 0
  while (child.exitCode === null && child.signalCode === null) {
    most = Math.max(most, sessionMb(child.pid!))
    await pause(100)
  }
  if (child.exitCode !== 0) throw new Error('The build failed.')
  console.log(`  highest RSS of the build, with npm and esbuild: ${most.toFixed(0)} MB`)
}

export const smallMachine = async () => {
  await build()
  await withSite({ under: SMALL }, async (site) => {
    const { follow } = createViewers(site.url, createToken(site))
    const streams = await times(200, () => follow(HUD_STREAM, 'guest-box'))
    await visitPages(site, [paths.guest(303), paths.node('pve')])
    await pause(20_000)
    if (!streams.every((isOpen) => isOpen())) throw new Error('A viewer has lost its stream.')
  })
}
