/** Judges the parts of a boot other than the network. Pure. */
import { list } from '../../base/format.ts'
import { nameOf } from '../../base/sanitize.ts'
import { type BootRemark, listRows, type Position } from './types.ts'

const MOST_NAMES = 3

/** If the next kernel is not known, any may be the one. */
const mayBoot = (name: string, kernel: string | undefined): boolean => (kernel ?? name) === name

export const judgePackages = (output: string, kernel: string | undefined): BootRemark[] => {
  const unconfigured = listRows(output, 'unconfigured').map(([name]) => nameOf(name))
  const unbuilt = [...output.matchAll(/^unbuilt (\S+) (\S+\/dkms\/([^/\s]+)\/\S+)$/gm)]
    .filter(
      ([, name = '']) => mayBoot(name, kernel) || unconfigured.some((one) => one.includes(name)),
    )
    .slice(0, MOST_NAMES)
    .map(
      ([, name, log, module]) =>
        `DKMS could not build the module ${nameOf(module)} for kernel ${nameOf(name)} (see ${nameOf(log, 200)})`,
    )
  if (unconfigured.length === 0) return unbuilt.map((clause) => ({ is: 'hazard', clause }))
  const lead =
    unbuilt.length > 0
      ? `${unbuilt.join('. ')}. Update or remove that module, and then`
      : 'On the node,'
  const names = unconfigured.slice(0, MOST_NAMES)
  if (unconfigured.length > MOST_NAMES) names.push(`${unconfigured.length - MOST_NAMES} more`)
  const remedy = `${lead} run "dpkg --configure -a && apt-get -f install".`
  return [{ is: 'fault', clause: `dpkg has not configured ${list(names)}`, remedy }]
}

export const judgeInitrd = (output: string, kernel: string | undefined): BootRemark[] => {
  const [bare, cut, whole] = ['no-initrd', 'cut-initrd', 'whole-initrd'].map((label) =>
    listRows(output, label)
      .flat()
      .find((name) => mayBoot(name, kernel)),
  )
  if (!bare && !cut)
    return whole && kernel ? [] : [{ is: 'gap', clause: 'the contents of its next initrd' }]
  const name = nameOf(bare ?? cut)
  const remedy = `On the node, run "update-initramfs -c -k ${name} && update-grub".`
  return [{ is: 'fault', clause: `kernel ${name} has ${bare ? 'no' : 'a damaged'} initrd`, remedy }]
}

const MOUNT_FAULTS = new Map([
  ['no-source', 'needs a disk that is not there, and lacks the option nofail'],
  ['unknown-type', 'has a file system type that the node does not know'],
  ['wrong-type', 'names another file system type than its disk has'],
  ['bad-option', 'has an option that the kernel rejects'],
  ['read-only', 'will be read-only'],
])

export const judgeMounts = (output: string): BootRemark[] => {
  const byLine = new Map<string | undefined, BootRemark>()
  for (const [line, target, verdict = ''] of listRows(output, 'mount')) {
    if (byLine.get(line)?.is === 'fault') continue
    const [mount, fault] = [`the mount of ${nameOf(target)}`, MOUNT_FAULTS.get(verdict)]
    const at = { path: '/etc/fstab', line: Number(line) }
    byLine.set(
      line,
      fault ? { is: 'fault', clause: `${mount} ${fault}`, at } : { is: 'gap', clause: mount },
    )
  }
  return [...byLine.values()]
}

const isLoopback = (ip: string): boolean => ip.startsWith('127.') || ip === '::1'

/** pmxcfs starts with any address that is not one of loopback. */
export const judgeName = (output: string): BootRemark[] => {
  const [next, now, line] = listRows(output, 'hostname')[0] ?? []
  const hostname = { path: '/etc/hostname', line: 1 }
  if (listRows(output, 'resolves').flat().every(isLoopback)) {
    const clause = 'its host name resolves to no address in the network, so Proxmox will not start'
    const hosts = { path: '/etc/hosts', line: Number(line) || undefined }
    if (next !== now) return [{ is: 'fault', clause, at: hostname }]
    // hostnamectl changes the running name too.
    return [{ is: 'fault', clause, at: hosts, otherFiles: line ? [] : [hostname.path] }]
  }
  if (listRows(output, 'stranded').length === 0) return []
  return [
    {
      is: 'fault',
      clause: 'it will have a new name, under which Proxmox finds none of its guests',
      at: hostname,
    },
  ]
}

const SSHD_CONFIG = '/etc/ssh/sshd_config'

export function* judgeLogin(output: string): Generator<BootRemark> {
  const toPosition = ([, path = SSHD_CONFIG, line]: string[] = []): Position => ({
    path,
    line: Number(line) || undefined,
  })
  const [rejected] = listRows(output, 'sshd-rejects')
  if (rejected)
    return yield {
      is: 'fault',
      clause: 'sshd rejects its configuration or its host keys, and will not start',
      at: toPosition(rejected),
    }
  const read = (key: string): string[] =>
    listRows(output, 'sshd').flatMap(([one, ...values]) => (one === key ? values : []))
  const locate = (key: string): Position =>
    toPosition(listRows(output, 'sshd-line').find(([one]) => one === key))
  const hasOnly = (key: string, isBad: (value: string) => boolean): boolean =>
    read(key).length > 0 && read(key).every(isBad)
  const known = new Set(
    output
      .match(/^(?:links|setting) .*/gm)
      ?.join(' ')
      .split(/[\s"/]/),
  )
  const isElsewhere = (socket: string): boolean => {
    const ip = socket.replace(/^\[|\]?:\d+$/g, '')
    return (
      isLoopback(ip) || (known.has('links') && ip !== '0.0.0.0' && ip !== '::' && !known.has(ip))
    )
  }
  if (hasOnly('listenaddress', isElsewhere))
    yield {
      is: 'fault',
      clause: 'sshd will listen on none of its addresses',
      at: locate('listenaddress'),
    }
  const locks = {
    permitrootlogin: hasOnly('permitrootlogin', (value) => /^(?:no|forced)/.test(value)),
    pubkeyauthentication: read('pubkeyauthentication').includes('no'),
    allowusers: hasOnly('allowusers', (value) => !/^root(?:@|$)|^[^@]*[*?]/.test(value)),
    denyusers: read('denyusers').includes('root'),
  }
  for (const [key, isLocked] of Object.entries(locks))
    if (isLocked)
      yield {
        is: 'fault',
        clause: 'sshd will refuse the keys of root, which Jarvis and Proxmox use',
        at: locate(key),
      }
  const port = listRows(output, 'connection')[0]?.[3]
  if (port && hasOnly('listenaddress', (socket) => !socket.endsWith(`:${port}`)))
    yield {
      is: 'hazard',
      clause: `sshd may no longer listen on port ${nameOf(port)}`,
      at: locate('port'),
    }
}

export function* judgeUnits(output: string): Generator<BootRemark> {
  const states = new Map(listRows(output, 'unit').map(([unit = '', state]) => [unit, state]))
  const isReplaced = (unit: string): boolean =>
    (unit === 'networking' && listRows(output, 'foreign').length > 0) ||
    (unit === 'ssh' && states.get('ssh.socket') === 'enabled')
  for (const [unit, state] of states) {
    // The units of Proxmox pull each other in, also if they are disabled.
    const isOff = state === 'masked' || (state === 'disabled' && !unit.startsWith('pve'))
    if (!isOff || unit === 'ssh.socket' || isReplaced(unit)) continue
    const name = nameOf(unit)
    const remedy = `On the node, run "systemctl ${state === 'masked' ? 'unmask' : 'enable'} ${name}".`
    yield { is: 'fault', clause: `${name}.service is ${state}`, remedy }
  }
  const target = /^target ((?:rescue|emergency|poweroff|reboot|halt)\.target)$/m.exec(output)?.[1]
  if (target)
    yield {
      is: 'fault',
      clause: `it will boot into ${target}`,
      remedy: 'On the node, run "systemctl set-default multi-user.target".',
    }
  const [below] = listRows(output, 'below-pve').flat()
  if (below === 'untested') yield { is: 'gap', clause: 'whether files lie hidden below /etc/pve' }
  if (below === 'files')
    yield {
      is: 'fault',
      clause: 'files lie hidden below the mount of /etc/pve, so pve-cluster will not start',
      remedy:
        'On the node, run "mkdir /run/bare && mount --bind /etc /run/bare", and move all that lies in /run/bare/pve to another folder.',
    }
  if (listRows(output, 'grub-syntax').length > 0)
    yield {
      is: 'hazard',
      clause: 'a syntax error makes update-grub fail',
      at: { path: '/etc/default/grub' },
    }
}
