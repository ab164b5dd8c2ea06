/**
 * What `npm test -- --all` needs beyond Node: installed from the distribution when we are root on a Debian,
 * else named together with the command that installs it.
 */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { prepareSystem } from '../../lab/containers/system.ts'
import { systemClock } from '../../lib/base/clock.ts'
import { errorText, toAppError } from '../../lib/base/errors.ts'
import { createLog } from '../../lib/base/log.ts'
import { CACHE, noContainers } from './containers.ts'
import { unpackDocker } from './real-docker.ts'
import { BROWSES } from './sets.ts'

/** A program, the Debian package that brings it, and the test files that need it. */
type Need = { path: string; pack: string; wantedBy: RegExp; after?: string }

/** Test files that boot the Debian system of the lab. */
const BOOTS = /test\/(lib\/workspaces\/environments\/real|package|apps\/run|docker\/run)/

const RUNS_DOCKER =
  /test\/(lib\/jobs\/updates\/images-real|lib\/jobs\/(space|trials)\/real|docker\/run)/

const GROWS_DISKS = /test\/lib\/jobs\/space\/grow-real/

const needs: Need[] = [
  { path: '/usr/bin/chromium-headless-shell', pack: 'chromium-headless-shell', wantedBy: BROWSES },
  {
    path: '/usr/lib/python3/dist-packages/proxmoxer',
    pack: 'python3-proxmoxer',
    wantedBy: /test\/lab\/foreign/,
  },
  { path: '/usr/sbin/dnsmasq', pack: 'dnsmasq-base', wantedBy: /test\/lib\/cluster\/checks\/run/ },
  { path: '/usr/bin/redis-check-rdb', pack: 'redis-tools', wantedBy: /checks\/real-clients/ },
  // The tests run it by themselves, on loopback: nobody asked for a service on this machine.
  {
    path: '/usr/sbin/sshd',
    pack: 'openssh-server',
    wantedBy:
      /test\/(lib\/cluster\/ssh|lib\/workspaces\/terminals|routes\/terminals|sshd|cli\/drill)|terminal/,
    after: 'systemctl disable ssh',
  },
  {
    path: '/usr/bin/git',
    pack: 'git',
    wantedBy: /test\/(lib\/workspaces\/(projects|agents)|package)/,
  },
  {
    path: '/usr/bin/tmux',
    pack: 'tmux',
    wantedBy: /test\/(routes|browser|cli)\/(setup-|proxied-)?terminal/,
  },
  {
    path: '/usr/sbin/debootstrap',
    pack: 'debootstrap',
    wantedBy: BOOTS,
  },
  { path: '/usr/bin/systemd-nspawn', pack: 'systemd-container', wantedBy: /test\/package/ },
  { path: '/usr/bin/strace', pack: 'strace', wantedBy: /test\/apps\/damage\/survey\.ts/ },
  { path: '/usr/bin/tcpdump', pack: 'tcpdump', wantedBy: /test\/docker\/run/ },
  { path: '/bin/ip', pack: 'iproute2', wantedBy: BOOTS },
  {
    path: '/usr/bin/caddy',
    pack: 'caddy',
    wantedBy: /test\/(browser\/services|lib\/cluster\/checks\/(beside-curl|real-clients))/,
    after: 'systemctl disable caddy',
  },
  {
    path: '/usr/sbin/nginx',
    pack: 'nginx-light',
    wantedBy: /test\/(docker\/run|lib\/cluster\/checks\/(beside-curl|real-clients))/,
    after: 'systemctl disable nginx',
  },
  {
    path: '/usr/sbin/qemu-ga',
    pack: 'qemu-guest-agent',
    wantedBy: /test\/lib\/cluster\/real-agent/,
    after: 'systemctl mask --now qemu-guest-agent',
  },
  {
    path: '/bin/ip',
    pack: 'iproute2',
    wantedBy: /wake-on-lan\/real|(baseline|baseline-sources|rules)-real/,
  },
  {
    path: '/usr/sbin/nginx',
    pack: 'nginx-light',
    wantedBy: /test\/browser\/proxied/,
    after: 'systemctl disable nginx',
  },
  {
    path: '/bin/ping',
    pack: 'iputils-ping',
    wantedBy: /test\/(sshd\/sandbox|lib\/cluster\/checks\/run)|bridges-real/,
  },
  { path: '/sbin/mkfs.ext4', pack: 'e2fsprogs', wantedBy: RUNS_DOCKER },
  {
    path: '/usr/sbin/iptables',
    pack: 'iptables',
    wantedBy: /test\/docker\/run|(bridges|rules)-real/,
  },
  { path: '/usr/sbin/nft', pack: 'nftables', wantedBy: /environments\/closed-ports/ },
  { path: '/sbin/sfdisk', pack: 'fdisk', wantedBy: GROWS_DISKS },
  { path: '/sbin/resize2fs', pack: 'e2fsprogs', wantedBy: GROWS_DISKS },
  { path: '/sbin/mkfs.xfs', pack: 'xfsprogs', wantedBy: GROWS_DISKS },
  { path: '/sbin/lvm', pack: 'lvm2', wantedBy: GROWS_DISKS },
  { path: '/usr/bin/gpg-agent', pack: 'gnupg', wantedBy: /test\/lib\/jobs\/updates\/apt-real/ },
  { path: '/usr/bin/shellcheck', pack: 'shellcheck', wantedBy: /test\/scripts\// },
  { path: '/usr/bin/jq', pack: 'jq', wantedBy: /test\/lib\/safety\/languages|ha-cli/ },
  {
    path: '/usr/bin/curl',
    pack: 'curl',
    wantedBy:
      /test\/(docs|docker\/run|lib\/cluster\/checks\/beside-curl|lib\/jobs\/updates\/images-real)|ha-cli/,
  },
  { path: '/bin/busybox', pack: 'busybox', wantedBy: /ha-cli|versions\/filter|baseline-sources/ },
  // certutil, with which Chromium is told whom to trust.
  { path: '/usr/bin/certutil', pack: 'libnss3-tools', wantedBy: /test\/browser\/https/ },
  {
    path: '/usr/bin/openssl',
    pack: 'openssl',
    wantedBy: /test\/(lib\/safety\/certificates|browser\/proxied)/,
  },
  { path: '/usr/bin/pebble', pack: 'pebble', wantedBy: /test\/lib\/safety\/certificates\/acme/ },
  // proxmoxer only recommends it, yet its HTTPS backend exits without it.
  {
    path: '/usr/lib/python3/dist-packages/requests',
    pack: 'python3-requests',
    wantedBy: /test\/lab\/foreign/,
  },
]

export const prepareMachine = async (files: string[]): Promise<void> => {
  installPackages(files)
  if (files.some((file) => RUNS_DOCKER.test(file))) unpackDocker()
  if (files.some((file) => BOOTS.test(file)) && !noContainers()) {
    const log = createLog(systemClock, { write: (line) => console.log(line) })
    await prepareSystem(CACHE, log).catch((error) => console.log(errorText(toAppError(error))))
  }
}

export const installPackages = (files: string[]): void => {
  const missing = needs.filter((n) => !existsSync(n.path) && files.some((f) => n.wantedBy.test(f)))
  if (missing.length === 0) return
  const packs = missing.map((n) => n.pack)
  const command = `apt-get update && apt-get install -y --no-install-recommends ${packs.join(' ')}`
  if (process.getuid?.() !== 0 || !existsSync('/usr/bin/apt-get')) {
    console.log(`Some tests need more than is here. Run: sudo sh -c '${command}'`)
    return
  }
  console.log(`Installing for the tests: ${packs.join(' ')}`)
  const done = spawnSync('sh', ['-c', unstarted(command, missing)], {
    encoding: 'utf8',
    env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' },
  })
  if (done.status !== 0)
    console.log(`That failed; the tests that need it will say so.\n${done.stderr}`)
}

/** A new service is neither started by its package (policy-rc.d) nor at the next boot. */
const unstarted = (command: string, missing: Need[]): string => {
  const policy = '/usr/sbin/policy-rc.d'
  const after = missing.flatMap((n) => (n.after ? [`${n.after} >/dev/null 2>&1 || true`] : []))
  if (after.length === 0) return command
  const guarded = existsSync(policy)
    ? command
    : `printf '#!/bin/sh\\nexit 101\\n' >${policy}; chmod 755 ${policy}; trap 'rm -f ${policy}' EXIT; ${command}`
  return [guarded, ...after].join(' && ')
}
