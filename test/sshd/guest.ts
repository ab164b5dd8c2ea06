/**
 * A guest with real apt and systemd: this machine's files under an overlay in memory, with no network,
 * no units but its own, and an empty package database.
 */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { until } from '../support/until.ts'
import { INIT, inOwnGroup, removeGroup } from './systemd.ts'

const EMPTIED = `/run /tmp /mnt /boot /dev /etc/apt /etc/dpkg /etc/init.d /etc/systemd /var/lib/dpkg /var/lib/apt
  /var/cache/apt /usr/lib/systemd/system /usr/lib/systemd/system-generators`

/** `$1`: an empty folder. `$2`: the script of the first process. */
const ENTER = `set -e
mount --make-rprivate /
mount -t tmpfs tmpfs "$1"; cd "$1"; mkdir changes work root
mount -t overlay overlay -o lowerdir=/,upperdir=changes,workdir=work root; cd root
for folder in ${EMPTIED.replace('\n', '')}; do mkdir -p ".$folder"; mount -t tmpfs -o mode=755 tmpfs ".$folder"; done
mount -t proc proc proc; mount --bind -o ro proc/sys proc/sys
mount --rbind /sys sys
for below in $(findmnt -Rlno TARGET sys); do mount -o remount,bind,ro "$below"; done
for node in null:3 zero:5 random:8 urandom:9; do mknod -m 666 dev/\${node%:*} c 1 \${node#*:}; done
mkdir -p etc/apt/apt.conf.d etc/apt/preferences.d var/lib/dpkg/info var/lib/dpkg/updates; : >var/lib/dpkg/status
printf '[Unit]\\n' >usr/lib/systemd/system/sysinit.target
pivot_root . mnt; cd /; umount -l /mnt
exec sh -c "$2" sh -all,+chown,+dac_override,+fowner,+kill,+setgid,+setuid,+sys_ptrace,+sys_admin`

export type Ran = { code: number | null; stdout: string; stderr: string }
export type RealGuest = { run(words: string[]): Ran; stop(): Promise<void> }

export const startGuest = async (): Promise<RealGuest> => {
  const folder = mkdtempSync(join(tmpdir(), 'jarvis-guest-'))
  const isolate = '--mount --pid --uts --ipc --net --cgroup --fork --kill-child'.split(' ')
  const words = [
    ...inOwnGroup('guest'),
    'unshare',
    ...isolate,
    'sh',
    '-c',
    ENTER,
    'sh',
    folder,
    INIT,
  ]
  const child = spawn('setpriv', ['--pdeathsig', 'KILL', ...words], {
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  const ended = once(child, 'exit')
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL')
    await ended
    await removeGroup('guest')
    rmSync(folder, { recursive: true })
  }
  const first = (): string =>
    readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8').trim()
  const run = (command: string[]): Ran => {
    const enter = ['--target', first(), '--all', '--root', '--wd']
    const env = { PATH: '/usr/sbin:/usr/bin:/sbin:/bin' }
    const { status, stdout, stderr } = spawnSync('nsenter', [...enter, ...command], {
      encoding: 'utf8',
      env,
    })
    return { code: status, stdout, stderr }
  }
  try {
    await until(
      () => run(['systemctl', 'is-active', 'probe', 'dbus']).stdout === 'active\nactive\n',
      'systemd runs',
    )
  } catch (thrown) {
    await stop()
    throw thrown
  }
  return { run, stop }
}
