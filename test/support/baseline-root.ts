/** A small root disk in memory, with this machine's programs and a dpkg database of its own, for the scripts of the baseline. */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, rmdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** The package `shop` has a program, a library with its link, a folder of pages and a configuration file. */
const INSTALL = `umask 022
mkdir -p /tmp/deb/DEBIAN /tmp/deb/opt/shop/pages /tmp/deb/etc; cd /tmp/deb
printf 'Package: shop\\nVersion: 1:%s\\nArchitecture: all\\nMaintainer: nobody\\nDescription: shop\\n' "$1" >DEBIAN/control
seq "$1" 900 >opt/shop/shop; chmod 755 opt/shop/shop; seq "$1" 500 >opt/shop/libjam.so.1.2; ln -s libjam.so.1.2 opt/shop/libjam.so.1
for name in a 'b c' 'ü [1]*'; do echo "$name $1" >"opt/shop/pages/$name"; done
echo 'port 80' >etc/shop.conf; echo /etc/shop.conf >DEBIAN/conffiles
find opt -type f -exec md5sum {} + >DEBIAN/md5sums
dpkg-deb -b . "/var/cache/apt/archives/shop_1%3a$1_all.deb" && dpkg -i "/var/cache/apt/archives/shop_1%3a$1_all.deb"; cd /; rm -r /tmp/deb`

const ENTER = `root=$1; shift
for one in usr proc dev; do mount --rbind "/$one" "$root/$one"; done
mount -t tmpfs none "$root/run"
mount --bind "$root/applets" "$root/usr/local/sbin"
exec chroot "$root" "$@"`

/** With `busybox`, the scripts of Jarvis run in its shell and find its applets first, while those of the test keep the GNU programs. */
export const openBaselineRoot = (programs: 'gnu' | 'busybox' = 'gnu') => {
  const root = mkdtempSync(join(tmpdir(), 'baseline-'))
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=200m,mode=755', 'tmpfs', root])
  const prepare = `umask 022; mkdir -p applets usr proc dev run tmp etc/alternatives var/lib/dpkg/info var/lib/dpkg/updates var/log var/cache/apt/archives
    for one in bin sbin lib lib64; do ln -s "usr/$one" "$one"; done
    ln -s "$(readlink -f /usr/bin/awk)" etc/alternatives/awk; : >var/lib/dpkg/status
    printf 'root:x:0:0::/:/bin/sh\\nshop:x:900:900::/:/bin/sh\\n' >etc/passwd; echo root:x:0: >etc/group`
  execFileSync('sh', ['-ec', prepare], { cwd: root })
  if (programs === 'busybox') execFileSync('busybox', ['--install', '-s', join(root, 'applets')])
  // At the lowest priority, a listing would miss its time limit on a busy machine.
  execFileSync('sh', ['-ec', 'rm -f renice; echo >renice; chmod 755 renice'], {
    cwd: join(root, 'applets'),
  })
  const env = { PATH: '/usr/sbin:/usr/bin:/sbin:/bin' }
  const chooseShell = (script: string): string =>
    programs === 'busybox' && script.startsWith('# jarvis') ? '/applets/sh' : 'sh'
  /** Each call has its own mounts and its own network. */
  const sh = (script: string, ...args: string[]): string =>
    spawnSync(
      'unshare',
      ['-mnu', 'sh', '-ec', ENTER, 'sh', root, chooseShell(script), '-c', script, 'sh', ...args],
      {
        encoding: 'utf8',
        env,
      },
    ).stdout
  const install = (version: string): string => sh(INSTALL, version)
  const close = (): void => {
    execFileSync('umount', ['-l', root])
    rmdirSync(root)
  }
  return { sh, install, close }
}
