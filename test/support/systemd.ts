/** A Debian that boots with its own systemd, without a network. What it writes is gone afterwards. */
import { execFile, spawn } from 'node:child_process'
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

/** `shared` is its /mnt, read-only. This Node is its /usr/bin/node. */
export const bootSystem = async (shared: string) => {
  const nspawn = spawn(
    'systemd-nspawn',
    [
      ...[
        '--quiet',
        '--directory',
        join(CACHE, RELEASE),
        '--volatile=overlay',
        '--private-network',
      ],
      ...['--register=no', '--keep-unit', '--link-journal=no', '--console=passive'],
      ...[`--machine=jarvis-test-${process.pid}`, `--bind-ro=${shared}:/mnt`],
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
  const isSystemd = (pid: string) =>
    /^\d+$/.test(pid) && readFileSync(`/proc/${pid}/comm`, 'utf8') === 'systemd\n'
  const close = async () => {
    nspawn.kill()
    await ended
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
