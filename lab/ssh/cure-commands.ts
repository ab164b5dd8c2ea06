/** Commands that mend what ails a simulated node. Each ends the fault that the real one would end. */

import { applyConfig, configOf } from '../proxmox/endpoints/guests.ts'
import { enlarge } from '../proxmox/endpoints/resize.ts'
import { hasAilment, marksOf, setAilment } from '../world/ailments.ts'
import { disksOf } from '../world/disks.ts'
import { kernelOf } from '../world/kernels.ts'
import { type Answer, type Command, columns, failure, lines } from '../world/place.ts'
import { poolFaultsOf } from '../world/pool-faults.ts'
import { replicationOn } from '../world/replication.ts'
import type { Guest, Node } from '../world/types.ts'

const GiB = 1024 ** 3

const chronyc: Command = (words, { node }) => {
  if (words.includes('makestep')) {
    setAilment(node, 'clock-wrong', false)
    return lines('200 OK')
  }
  if (words.includes('sources'))
    return lines(
      'MS Name/IP address         Stratum Poll Reach LastRx Last sample               ',
      '='.repeat(79),
      '^* 192.168.1.1                   3   6   377     4  +4864ns[  +21us] +/-   97us',
    )
  if (!words.includes('tracking')) return lines('200 OK')
  const ahead = (node.clockOff ?? 0) / 1000
  return lines(
    'Reference ID    : C0A80101 (192.168.1.1)',
    `System time     : ${Math.abs(ahead).toFixed(9)} seconds ${ahead < 0 ? 'slow' : 'fast'} of NTP time`,
    'Leap status     : Normal',
  )
}

const pvenode: Command = (words, { node }) => {
  if (words[0] === 'cert') {
    setAilment(node, 'key-unreadable', false)
    return lines('Deleting custom certificate files')
  }
  setAilment(node, 'certificate-old', false)
  return lines('Downloading certificate', 'Restarting pveproxy')
}

/** `pvecm updatecerts`; the other verbs only read. */
export const updateCertificates = (node: Node) => {
  setAilment(node, 'certificate-old', false)
  return lines('(re)generate node files', 'merge authorized SSH keys')
}

const ethtool: Command = ([flag, card, ...change], { node }, world) => {
  const isStuck = hasAilment(node, 'card-stuck')
  const hangs = hasAilment(node, 'card-hangs')
  if (flag === '-K') {
    if (change.includes('tso')) setAilment(node, 'card-hangs', change.includes('on'))
    return {}
  }
  return flag === '-S'
    ? lines(
        'NIC statistics:',
        `     tx_packets: ${isStuck ? 4711 : world.now()}`,
        `     tx_timeout_count: ${hangs || isStuck ? 7 : 0}`,
      )
    : lines(
        `Features for ${card}:`,
        `tcp-segmentation-offload: ${hangs || hasAilment(node, 'hang-forged') ? 'on' : 'off'}`,
      )
}

/** Runs only the script that resets a link. */
const setsid: Command = (words, { node }) => {
  if (!words.some((word) => word.includes('ip link set'))) return failure('setsid: not simulated')
  setAilment(node, 'card-stuck', false)
  return { takes: 1000 }
}

const iptables: Command = (words, { node }) => {
  if (words[1] !== 'FORWARD') return { code: words[0] === '-C' ? 1 : 0 }
  if (words[0] === '-C') return { code: hasAilment(node, 'docker-blocks') ? 1 : 0 }
  if (words[0] === '-S')
    return lines(`-P FORWARD ${hasAilment(node, 'docker-blocks') ? 'DROP' : 'ACCEPT'}`)
  if (words[0] === '-P') setAilment(node, 'docker-blocks', words[2] === 'DROP')
  return {}
}

/** Writes to `authorized` disconnect a USB device and connect it again. */
const tee: Command = ([file = ''], { node }) => {
  if (file.startsWith('/sys/bus/usb/')) setAilment(node, 'usb-hidden', false)
  return {}
}

const umount: Command = (_, { node }) => {
  setAilment(node, 'share-silent', false)
  return {}
}

/** The columns of PVE/CLI/pvesr.pm; the last one is the whole error. */
const pvesr: Command = ([verb], { node }, world) => {
  if (verb === 'schedule-now') {
    setAilment(node, 'replication-fails', false)
    return { takes: 900 }
  }
  const job = replicationOn(node, world)
  const row = (...cells: (string | number)[]) => columns(cells, [10, 10, 20, -20, -20, -10, -10])
  return lines(
    row('JobID', 'Enabled', 'Target', 'LastSync', 'NextSync', 'Duration', 'FailCount', 'State'),
    ...(job
      ? [
          row(
            job.id,
            'Yes',
            `local/${job.target}`,
            '-',
            'pending',
            job.duration,
            job.fail_count,
            job.error ?? 'OK',
          ),
        ]
      : []),
  )
}

/** `pct set 303 --memory 3072`, `pct resize 303 rootfs +4G`; either may end with `--digest`. */
export const changeSize = (
  guest: Guest,
  verb: string,
  words: readonly string[],
  random: () => number,
) => {
  const values = Object.fromEntries(
    words.flatMap((word, i) =>
      word.startsWith('--') ? [[word.slice(2), words[i + 1] ?? '']] : [],
    ),
  )
  if (values.digest && values.digest !== configOf(guest).digest)
    return failure('detected modified configuration - file changed by other user? Try again.', 255)
  if (verb === 'set') applyConfig(guest, values, random)
  const [, plus, size] = /^(\+?)(\d+)G$/.exec(words[2] ?? '') ?? []
  const disk = disksOf(guest).find(({ key }) => key === words[1])
  if (verb === 'resize' && size && disk)
    enlarge(guest, disk, (plus ? disk.size : 0) + Number(size) * GiB)
  return {}
}

/** `install` and `rm`, only for the files that Jarvis writes. */
const changeFile =
  (isRemoved: boolean): Command =>
  (words, { node }) => {
    const path = words.at(-1) ?? ''
    if (path.endsWith('/00-jarvis.conf')) setAilment(node, 'ssh-passwords', isRemoved)
    else if (path.endsWith('jarvis.conf')) setAilment(node, 'no-evidence', isRemoved)
    else if (!path.includes('/jarvis-'))
      return failure(`sh: ${isRemoved ? 'rm' : 'install'}: not found`, 127)
    return {}
  }

/** `systemctl` for the units that keep a fix of the network. */
export const ownUnit = (node: Node, verb: string, unit: string): Answer => {
  const marks = marksOf(node)
  if (verb === 'is-enabled')
    return marks.has(unit) ? lines('enabled') : { out: 'not-found\n', code: 4 }
  if (verb === 'enable') marks.add(unit)
  if (verb === 'disable') marks.delete(unit)
  if (verb === 'restart')
    setAilment(node, unit.includes('bridge') ? 'docker-blocks' : 'card-hangs', false)
  return {}
}

const CACHE = '/var/cache/apt/archives'

const du: Command = (words, { node }) =>
  words.at(-1) === CACHE
    ? lines(`${marksOf(node).has('package cache') ? 14_680_064 : 24}\t${CACHE}`)
    : failure(`The lab's du knows only ${CACHE}.`)

const aptGet: Command = ([first, verb, ...names], { node }) => {
  if (first === '-s' && verb === 'purge') return lines(...names.map((name) => `Purg ${name} [1]`))
  if (first !== 'clean') return failure('E: This apt-get knows only: clean, -s purge', 100)
  marksOf(node).delete('package cache')
  return { takes: 500 }
}

const dpkg: Command = ([verb], { node }) => {
  if (verb !== '--purge') return failure('dpkg: error: the lab knows only --purge', 2)
  setAilment(node, 'root-full', false)
  return { takes: 3000 }
}

/** `pct fstrim`, `qm guest cmd … fstrim` */
export const trimGuest = (node: Node): Answer => {
  setAilment(node, 'pool-untrimmed', false)
  return { takes: 2000 }
}

const bootTool: Command = ([command, verb, ...rest], { node }) => {
  if (command === 'refresh') return {}
  if (rest.at(-1) !== '--next-boot') return failure('E: This tool only pins the next boot.', 1)
  kernelOf(node).once = verb === 'pin' ? rest[0] : undefined
  return {}
}

const zpool: Command = ([verb], { node }) => {
  if (verb === 'sync') return {}
  if (verb !== 'clear') return failure('The simulated zpool knows only clear and sync.')
  poolFaultsOf(node).delete('suspended')
  return {}
}

export const cureCommands: Record<string, Command> = {
  install: changeFile(false),
  rm: changeFile(true),
  du,
  'apt-get': aptGet,
  dpkg,
  // Its configuration is always valid.
  sshd: () => ({}),
  chronyc,
  // The key of the cluster's certificate is always readable.
  openssl: () => ({}),
  pvenode,
  'proxmox-boot-tool': bootTool,
  ethtool,
  iptables,
  setsid,
  tee,
  umount,
  pvesr,
  zpool,
  // No job ever hangs here; its lock stays when it dies.
  pgrep: () => ({ out: '0\n', code: 1 }),
}
