/**
 * The script `prepare` of npm builds the bundle, and completes a package. It uses no shell, so that it also runs on Windows.
 * It is plain JavaScript, because no package may be installed yet.
 */
import './prepare-from-git.js'
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'

/** npm installs only the database of this machine, but a package must run on a Proxmox node. */
const FOR_NODES = '@libsql/linux-x64-gnu'

const addLibraryForNodes = () => {
  const place = `node_modules/${FOR_NODES}`
  if (existsSync(join(place, 'index.node'))) return
  const { version, integrity } = JSON.parse(readFileSync('package-lock.json', 'utf8')).packages[
    place
  ]
  const folder = mkdtempSync(resolve('node_modules', '.download-'))
  try {
    const args = [
      'pack',
      `${FOR_NODES}@${version}`,
      '--dry-run=false',
      '--pack-destination',
      folder,
    ]
    execFileSync(process.execPath, [String(process.env.npm_execpath), ...args], { stdio: 'pipe' })
    const file = `libsql-linux-x64-gnu-${version}.tgz`
    const digest = createHash('sha512')
      .update(readFileSync(join(folder, file)))
      .digest('base64')
    if (`sha512-${digest}` !== integrity)
      throw new Error(`${FOR_NODES} differs from package-lock.json.`)
    execFileSync('tar', ['-xzf', file], { cwd: folder })
    cpSync(join(folder, 'package'), place, { recursive: true })
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

const isPacking = process.env.npm_command === 'pack'
try {
  if (isPacking) addLibraryForNodes()
  execFileSync(process.execPath, ['--import', 'tsx', 'cli/build.ts'], { stdio: 'pipe' })
} catch (error) {
  // A checkout runs without its bundle, but a package does not.
  if (isPacking) {
    console.error(
      `The package could not be made. ${error instanceof Error ? error.message : error}`,
    )
    process.exit(1)
  }
  console.log(
    'The bundle could not be built, so Jarvis starts slower, from its sources. The reason: npm run build',
  )
}
