/** Puts a version of the program into a folder of its own, from a package file or from the running program. */
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
} from 'node:fs'
import { basename, join } from 'node:path'
import { AppError, messageOf } from '../../lib/base/errors.ts'
import {
  CURRENT,
  link,
  PREVIOUS,
  replaceFile,
  run,
  UNIT_FOLDER,
  UNITS,
  VERSIONS,
} from './layout.ts'

/** libsql is native, so it is not in the bundle; these are its packages. */
const PACKAGES = ['libsql', '@libsql', '@neon-rs', 'detect-libc'].map(
  (name) => `node_modules/${name}`,
)
const DOWNLOAD_MS = 600_000

type Manifest = { name?: string; version: string; files?: string[] }

const manifestOf = (folder: string): Manifest =>
  JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))

export const versionIn = (folder: string): string => manifestOf(folder).version

/** Returns the new folder. If `fill` throws, or the program in it does not run, nothing stays. */
const addVersion = async (fill: (folder: string) => unknown): Promise<string> => {
  let incoming = join(VERSIONS, 'incoming')
  try {
    mkdirSync(VERSIONS, { recursive: true })
    incoming = mkdtempSync(`${incoming}-`)
    await fill(incoming)
    if (!existsSync(join(incoming, 'package.json')) || manifestOf(incoming).name !== 'jarvis')
      throw new AppError('invalid', 'This is not a package of Jarvis.', { next: MAKE_ONE })
    run('chmod', '-R', 'u=rwX,go=rX', incoming)
    run('chmod', '755', VERSIONS)
    requireRunning(incoming)
    const folder = join(VERSIONS, basename(incoming).replace('incoming', versionIn(incoming)))
    run('sync', '--file-system', incoming)
    renameSync(incoming, folder)
    return folder
  } catch (error) {
    throw isFull(error) ? fullDisk() : error
  } finally {
    rmSync(incoming, { recursive: true, force: true })
  }
}

const isFull = (error: unknown): boolean =>
  /No space left|quota exceeded|EDQUOT|Wrote only/i.test(messageOf(error))

const fullDisk = (): AppError =>
  new AppError('failed', `The disk with ${VERSIONS} is full. Nothing was changed.`, {
    next: 'Free 200 MB there, and try again.',
  })

const MAKE_ONE = 'Make one with `npm pack` in a checkout, on the same kind of processor.'

const requireRunning = (folder: string): void => {
  try {
    run(process.execPath, join(folder, 'jarvis'), '--version')
    run(process.execPath, '-e', `require(${JSON.stringify(join(folder, 'node_modules/libsql'))})`)
  } catch (cause) {
    throw new AppError('invalid', `The program does not run on this machine: ${messageOf(cause)}`, {
      next: MAKE_ONE,
    })
  }
}

/** `root`: an installed package, or a checkout with its bundle. */
export const copyProgram = (root: string): Promise<string> =>
  addVersion((folder) => {
    for (const path of ['jarvis', 'package.json', ...(manifestOf(root).files ?? []), ...PACKAGES])
      if (existsSync(join(root, path)))
        cpSync(join(root, path), join(folder, path), { recursive: true, dereference: true })
  })

/** `source`: an absolute path, or an address with http or https. */
export const unpack = (source: string): Promise<string> =>
  addVersion(async (folder) => {
    const downloaded = join(folder, '.download')
    const isRemote = /^https?:\/\//.test(source)
    if (isRemote) await download(source, downloaded)
    else if (!existsSync(source)) throw new AppError('not-found', `${source} does not exist.`)
    try {
      const file = isRemote ? downloaded : source
      run('tar', '-xzf', file, '-C', folder, '--strip-components=1', '--no-same-owner')
    } catch (cause) {
      throw isFull(cause)
        ? cause
        : new AppError('invalid', `The package is incomplete or damaged: ${messageOf(cause)}`, {
            next: 'Copy or download it again.',
          })
    }
    rmSync(downloaded, { force: true })
  })

const download = async (url: string, file: string): Promise<void> => {
  const { writeFile } = await import('node:fs/promises')
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(DOWNLOAD_MS) })
    if (!response.ok || !response.body) throw new Error(`the server answered ${response.status}`)
    await writeFile(file, response.body)
  } catch (error) {
    const cause = (error as Error).cause ?? error
    throw new AppError('failed', `The package could not be downloaded: ${messageOf(cause)}.`, {
      next: 'Check the address, or copy the file to this machine.',
    })
  }
}

/** Makes it the version that the next start runs, with its own units. */
export const activate = (folder: string): void => {
  link(CURRENT, folder)
  for (const unit of UNITS)
    replaceFile(join(UNIT_FOLDER, unit), readFileSync(join(folder, 'docs/deploy', unit), 'utf8'))
  run('systemctl', 'daemon-reload')
}

/** Deletes all but the current and the previous version, and what an interrupted run has left. */
export const removeUnused = (): void => {
  const used = [CURRENT, PREVIOUS].filter(existsSync).map((path) => basename(realpathSync(path)))
  for (const entry of readdirSync(VERSIONS, { withFileTypes: true }))
    if (entry.isDirectory() && !used.includes(entry.name))
      rmSync(join(VERSIONS, entry.name), { recursive: true, force: true })
}
