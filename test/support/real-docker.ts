/**
 * A guest with real Docker, Compose and a registry, in network, mount and process namespaces of its own.
 * The programs are unpacked from Debian's packages, so that the machine gets no service and no firewall rule.
 */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { systemClock } from '../../lib/base/clock.ts'
import type { JobSite } from '../../lib/jobs/steps/types.ts'
import { noContainers } from './containers.ts'
import { createLocalShell } from './local-shell.ts'

/** The variable DOCKER_PROGRAMS names a folder with other versions. */
export const PROGRAMS = process.env.DOCKER_PROGRAMS ?? '/var/cache/jarvis/docker'

/** From the machine's own Debian mirror. Debian 12 has only Compose 1, and runs the program of Debian 13. */
const UNPACK = `set -e; mkdir -p "$1.$$/lists/partial" "$1.$$/bin"; cd "$1.$$"; trap 'rm -rf "$1.$$"' EXIT
. /etc/os-release
mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' "Release: $VERSION_CODENAME" 'Component: main' | head -n 1)
from() {
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $1 main" >sources.list; shift
  own="-o Dir::Etc::sourcelist=$PWD/sources.list -o Dir::Etc::sourceparts=- -o Dir::State::lists=$PWD/lists -o Dir::Cache=$PWD"
  apt-get $own update; apt-get $own download "$@"
}
from bookworm docker.io containerd runc docker-registry busybox-static; from trixie docker-compose
for deb in *.deb; do dpkg -x "$deb" all; done
cp -L all/bin/busybox all/usr/bin/containerd* all/usr/bin/docker all/usr/bin/docker-registry all/usr/sbin/docker* all/usr/sbin/runc all/usr/libexec/docker/cli-plugins/* bin
mv -T bin "$1"`

export const unpackDocker = (): void => {
  if (existsSync(PROGRAMS) || noContainers() || !existsSync('/usr/bin/apt-get')) return
  const { status, stderr } = spawnSync('sh', ['-c', UNPACK, 'sh', PROGRAMS], { encoding: 'utf8' })
  if (status !== 0) console.log(`Docker could not be unpacked for the tests.\n${stderr}`)
}

export const noDocker = (): string | undefined =>
  noContainers() ?? (existsSync(PROGRAMS) ? undefined : 'Docker is not unpacked')

/** It ends with its input, and the kernel then ends every process of the guest. */
const BOOT = `set -e; cd "$HOME"; "$1/busybox" ip link set lo up
mkdir -p data .docker/cli-plugins; ln -s "$1/docker-compose" .docker/cli-plugins/
for folder in /run /var/log /var/backups /usr/local/sbin; do mount -t tmpfs none $folder; done
truncate -s 300M disk; mkfs.ext4 -qm0 disk; mount -o loop disk data
 ln -s "$1"/* /usr/local/sbin/
echo '{"version":"0.1","storage":{"inmemory":{}},"http":{"addr":"127.0.0.1:5000"}}' >registry.yml
echo "{\\"deprecated-key-path\\":\\"$HOME/key.json\\"}" >daemon.json
dockerd --version | grep -q ' 20[.]' || echo "{\\"features\\":{\\"containerd-snapshotter\\":$4}}" >daemon.json
docker-registry serve registry.yml >registry.log 2>&1 &
"$2" "$3" >front.log 2>&1 &
dockerd --config-file daemon.json --data-root "$HOME/data" --bridge none --iptables=false --ip-forward=false >dockerd.log 2>&1 &
tries=0
until [ -S /run/docker.sock ] && docker info && curl -fs 127.0.0.1:5001/token && curl -fs 127.0.0.1:5000/v2/; do
  [ $((tries += 1)) -lt 300 ] || exit; sleep 0.1
done >/dev/null 2>&1
echo up; read -r end`

/** `$1`: repository and tag. `$2`: what its containers run before they wait. Leaves no image in the guest. */
const PUBLISH = `publish() {
  mkdir -p image/bin; cp /usr/local/sbin/busybox image/bin/; ln -sf busybox image/bin/sh
  echo "$2; trap exit TERM; busybox sleep 9999 & wait" >image/start
  tar -C image -c . | docker import -c 'CMD ["sh","/start"]' -c 'VOLUME /anonymous' - "127.0.0.1:5000/$1" >/dev/null
  docker push -q "127.0.0.1:5000/$1" >/dev/null; docker image rm "127.0.0.1:5000/$1" >/dev/null
}`

/** Images are published at port 5000, and used through `registry-front.js` at port 5001. */
export const startDocker = async () => {
  const shell = createLocalShell()
  const PATH = '/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin'
  const front = join(import.meta.dirname, 'registry-front.js')
  const store = process.env.DOCKER_STORE === 'containerd'
  const isolated = ['--mount', '--net', '--pid', '--fork', '--mount-proc', '--kill-child']
  const guest = spawn(
    'unshare',
    [...isolated, 'bash', '-c', BOOT, 'sh', PROGRAMS, process.execPath, front, `${store}`],
    {
      env: { HOME: shell.home, PATH },
      stdio: ['pipe', 'pipe', 'inherit'],
    },
  )
  const ended = once(guest, 'exit')
  if (!(await Promise.race([once(guest.stdout, 'data'), ended.then(() => undefined)])))
    throw new Error(`Docker has not started. Its log is in ${shell.home}.`)
  const enter = [
    'nsenter',
    '-t',
    `${guest.pid}`,
    '-m',
    '-n',
    `--pid=/proc/${guest.pid}/ns/pid_for_children`,
  ]
  const exec: typeof shell.exec = (host, words, options) =>
    shell.exec(host, [...enter, ...words.slice(words.indexOf('sh'))], options)
  return {
    site: { ssh: { exec }, clock: systemClock, runsIn: () => false } as unknown as JobSite,
    ref: { node: 'pve', kind: 'lxc', vmid: 100 } as const,
    home: shell.home,
    /** Runs in the home folder of the guest, with the function `publish`. Throws if a command fails. */
    async sh(script: string): Promise<string> {
      const all = `set -e; cd; PATH=${PATH}\n${PUBLISH}\n${script}`
      const { code, stdout, stderr } = await exec('pve', ['sh', '-c', all], { timeoutMs: 120_000 })
      if (code !== 0) throw new Error(`${script}\n${stderr}`)
      return stdout.trim()
    },
    async close(): Promise<void> {
      guest.stdin.end()
      await ended
      shell.close()
    },
  }
}
