/** A Debian that boots with its own systemd, without a network. What it writes is gone afterwards. */
import { execFile, spawn, spawnSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { RELEASE } from '../../lab/containers/system.ts'
import { CACHE, noContainers } from './containers.ts'
import { missing } from './requirements.ts'
import { until } from './until.ts'

export const noSystemd = (): string | undefined =>
  noContainers() ??
  missing('systemd-nspawn') ??
  missing(join(CACHE, RELEASE, 'usr/lib/systemd/systemd'))

/** With --keep-unit, all systems that start in one cgroup would share the cgroups of their units. */
const IN_GROUP = `group=$(findmnt -nft cgroup2 -o TARGET)/$0
mkdir "$group" && echo $$ >"$group/cgroup.procs" && exec systemd-nspawn "$@"`
const REMOVE_GROUP = `for top in $(findmnt -nt cgroup,cgroup2 -lo TARGET); do find "$top/$0" -depth -type d -delete; done`

/** `shared` is its /mnt, read-only. This Node is its /usr/bin/node. */
export const bootSystem = async (shared: string) => {
  const name = `jarvis-test-${randomUUID()}`
  const nspawn = spawn(
    'sh',
    [
      ...['-c', IN_GROUP, name],
      ...[
        '--quiet',
        '--directory',
        join(CACHE, RELEASE),
        '--volatile=overlay',
        '--private-network',
      ],
      ...['--register=no', '--keep-unit', '--link-journal=no', '--console=passive'],
      ...[`--machine=${name}`, `--bind-ro=${shared}:/mnt`],
      ...[`--bind-ro=${process.execPath}:/usr/bin/node`, '--boot', '--'],
      ...[
        'systemd.firstboot=off',
        'systemd.mask=ssh.service',
        'systemd.mask=console-getty.service',
      ],
      // It would wait two minutes for a network.
      ...['systemd.mask=systemd-networkd-wait-online.service'],
    ],
    { stdio: 'ignore' },
  )
  const ended = once(nspawn, 'exit')
  const init = () => readFileSync(`/proc/${nspawn.pid}/task/${nspawn.pid}/children`, 'utf8').trim()
  /** Runs a line of shell as root. Both outputs are in `said`. */
  const sh = (line: string) =>
    new Promise<{ code: number; said: string }>((done) => {
      const env = { PATH: '/usr/local/bin:/usr/bin:/usr/sbin' }
      const args = ['--all', `--target=${init()}`, 'sh', '-c', `exec 2>&1; ${line}`]
      execFile('nsenter', args, { env }, (error, said) =>
        done({ code: Number(error?.code ?? 0), said: said.trim() }),
      )
    })
  /** Before systemd, the child is a short-lived helper, which may end before its name is read. */
  const isSystemd = (pid: string) => {
    try {
      return /^\d+$/.test(pid) && readFileSync(`/proc/${pid}/comm`, 'utf8') === 'systemd\n'
    } catch {
      return false
    }
  }
  /** Nothing is worth a shutdown, which has no time limit. The kernel ends all processes with the first one. */
  const close = async () => {
    const first = nspawn.exitCode === null ? Number(init()) : 0
    if (first > 0) process.kill(first, 'SIGKILL')
    else nspawn.kill('SIGKILL')
    await ended
    spawnSync('sh', ['-c', REMOVE_GROUP, name])
  }
  try {
    await until(() => isSystemd(init()))
    const isUp = async () => (await sh('systemctl is-active -q multi-user.target')).code === 0
    await until(isUp, 'the system has booted')
  } catch (error) {
    await close()
    throw error
  }
  return { sh, close, pid: init() }
}
