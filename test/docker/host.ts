/** A Docker host without a way out of its network, for the test and the benchmark of the image. */
import { execFile, execFileSync, spawn, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { RELEASE } from '../../lab/containers/system.ts'
import { minutes } from '../../lib/base/clock.ts'
import { CACHE } from '../support/containers.ts'
import { prepareMachine } from '../support/packages.ts'
import { noDocker, PROGRAMS } from '../support/real-docker.ts'

/** The commit of 0.4.0, whose only Compose file was the one in docs/deploy. */
const OLD_COMMIT = 'f76933e6'
const ROOT = join(import.meta.dirname, '../..')
const CONTAINERFILE = readFileSync(join(ROOT, 'Containerfile'), 'utf8')

/** The repository `origin` gets two commits: the old release, and the files as they are now. */
const MAKE_ORIGIN = `mkdir old; git -C "$1" archive -o "$PWD/old.tar" ${OLD_COMMIT}; tar -C old -xf old.tar
git init -q --bare origin; export GIT_DIR="$PWD/origin"
for files in "$PWD/old" "$1"; do
  git -C "$files" --work-tree . add -A
  git -C "$files" --work-tree . -c user.name=test -c user.email=test@example.com commit -qm version
done`

const prepareBase = (oldCheckout: string): string => {
  const script = join(import.meta.dirname, 'base.sh')
  const packages = /--no-install-recommends ([\w -]+)/.exec(CONTAINERFILE)![1]!
  const hash = createHash('sha256').update(process.version + packages)
  hash.update(readFileSync(script)).update(readFileSync(join(ROOT, 'package-lock.json')))
  const folder = `/var/cache/jarvis/image/${hash.digest('hex').slice(0, 16)}`
  const args = [script, folder, join(CACHE, RELEASE), process.execPath, packages, oldCheckout, ROOT]
  if (!existsSync(folder)) execFileSync('sh', args, { stdio: 'inherit' })
  return folder
}

/** Downloads what is missing, and runs this program again in new namespaces. Returns its exit code. */
const rerunIsolated = async (): Promise<number> => {
  await prepareMachine(['test/docker/run.ts'])
  const whyNot = noDocker()
  if (whyNot) throw new Error(`Docker cannot run here: ${whyNot}`)
  const home = mkdtempSync(join(tmpdir(), 'jarvis-docker-'))
  try {
    execFileSync('sh', ['-ec', MAKE_ORIGIN, 'sh', ROOT], { cwd: home })
    const env = {
      HOME: home,
      PATH: '/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin',
      DOCKER_PROGRAMS: PROGRAMS,
      BASE_FOLDER: prepareBase(join(home, 'old')),
    }
    const isolated = ['--mount', '--net', '--pid', '--fork', '--mount-proc', '--kill-child']
    // The shell is process 1, because Node would not reap the orphans of Docker.
    const again = ['bash', '-c', '"$@"; exit', 'sh', process.execPath, ...process.execArgv]
    const args = [...isolated, ...again, ...process.argv.slice(1)]
    return spawnSync('unshare', args, { env, stdio: 'inherit' }).status ?? 1
  } finally {
    rmSync(home, { recursive: true, force: true })
  }
}

export type Host = {
  home: string
  prometheus: string
  /** Runs in a fresh checkout, `~/jarvis`. Throws, with the output, if a command fails. */
  sh(script: string): Promise<string>
}

/** Ends the process after `work`, and the kernel then ends whatever it has started. */
export const runOnDockerHost = async (work: (host: Host) => Promise<void>): Promise<never> => {
  const { HOME: home, BASE_FOLDER: base } = process.env
  if (!home || !base || process.ppid !== 1) process.exit(await rerunIsolated())
  const image = /^ARG BASE=(.+)$/m.exec(CONTAINERFILE)![1]!
  const script = join(import.meta.dirname, 'daemon.sh')
  const daemon = spawn('sh', [script, home, PROGRAMS, join(base, 'base.tar'), image], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const ended = once(daemon, 'exit')
  if (!(await Promise.race([once(daemon.stdout, 'data'), ended.then(() => undefined)])))
    throw new Error('Docker has not started.')
  execFileSync('git', ['clone', '-q', 'origin', 'jarvis'], { cwd: home })
  const sh = async (commands: string): Promise<string> => {
    const options = { cwd: join(home, 'jarvis'), timeout: minutes(10) }
    const running = promisify(execFile)('sh', ['-ec', commands], options)
    running.child.stdin?.end()
    return (await running).stdout.trim()
  }
  try {
    await work({ home, prometheus: join(base, 'prometheus'), sh })
  } catch (error) {
    console.error(error, await sh('docker compose logs --tail 30 || true'))
    process.exitCode = 1
  }
  daemon.stdin.end()
  await ended
  process.exit()
}
