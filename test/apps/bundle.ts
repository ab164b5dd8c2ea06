/** Bundles what runs in a bed, so that a start is cheap and later edits do not disturb a run. */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'esbuild'

const ROOT = join(import.meta.dirname, '../..')
export const OUTPUT = join(ROOT, 'dist-apps')

/** Returns the folder, which is removed when this process ends, or after a kill by the next run. */
export const bundleBed = async (withJarvis: boolean): Promise<string> => {
  const folder = join(OUTPUT, `bundle.${process.pid}`)
  mkdirSync(folder, { recursive: true })
  process.on('exit', () => rmSync(folder, { recursive: true, force: true }))
  for (const name of readdirSync(OUTPUT)) {
    const pid = /^bundle\.(\d+)$/.exec(name)?.[1]
    if (pid && !existsSync(`/proc/${pid}`))
      rmSync(join(OUTPUT, name), { recursive: true, force: true })
  }
  for (const name of ['scripts', 'node-programs'])
    cpSync(join(import.meta.dirname, name), join(folder, name), { recursive: true })
  for (const name of ['package.json', 'migrations', 'static', 'docs'])
    cpSync(join(ROOT, name), join(folder, name), { recursive: true })
  if (withJarvis) {
    const args = ['--import', 'tsx', 'cli/build.ts', '--outfile', join(folder, 'dist/jarvis.js')]
    execFileSync(process.execPath, args, { cwd: ROOT, stdio: 'pipe' })
  }
  await build({
    entryPoints: [join(import.meta.dirname, 'bed.ts')],
    outdir: folder,
    bundle: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
  })
  return folder
}
