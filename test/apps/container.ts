/** A guest of a bed: an unprivileged container with systemd, whose disk is a tmpfs of limited size. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  chownSync,
  closeSync,
  existsSync,
  fchmodSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  statfsSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { GiB } from '../../lab/world/types.ts'
import { GATEWAY, hash, REAL_NODE } from './guest-files.ts'
import type { BedGuest } from './plan.ts'

export const BED = '/run/bed'
export const runProgram = promisify(execFile)

/** The user of this machine that is root in a guest. */
const ROOT_ID = 100_000
/** A disk has whole GiB, as those of Proxmox usually do. */
const LEAST_FREE_GIB = 1.7
const FREE_INODES = 50_000
/** SIGRTMIN+4 tells systemd to power off. */
const POWER_OFF = 38
const SHUTDOWN_MS = 60_000

export type Ran = { ok: boolean; output: string }
export type Container = ReturnType<typeof createContainer>

const copyFiles = async (from: string, to: string): Promise<void> => {
  await runProgram('rm', ['-rf', to])
  await runProgram('cp', ['-aT', from, to])
}

let commands = 0

/** The script comes on the input, where `pkill -f` does not see it. A background process may keep the output. */
const runInGuest = async (vmid: number, script: string, limitS: number): Promise<Ran> => {
  const file = join(BED, `output.${commands++}`)
  const output = openSync(file, 'a')
  fchmodSync(output, 0o666)
  const shell = ['timeout', '-v', '-k', '2', `${limitS}`, 'bash', '-ec', 'eval "$(cat)" </dev/null']
  const child = spawn(
    join(BED, 'programs/lxc-attach'),
    ['-n', `${vmid}`, '-v', 'HOME=/root', '--', ...shell],
    { stdio: ['pipe', output, output] },
  )
  closeSync(output)
  child.stdin?.on('error', () => {}).end(script)
  const [code] = await once(child, 'exit')
  const said = readFileSync(file).subarray(-3000).toString().trim()
  rmSync(file)
  return { ok: code === 0, output: said }
}

const mountDisk = async (disk: string, guest: BedGuest): Promise<void> => {
  mkdirSync(disk, { recursive: true })
  await runProgram('mount', ['-t', 'tmpfs', '-o', 'size=4g', 'tmpfs', disk])
  if (!guest.files) return writeFirstFiles(join(disk, 'files/root'), guest.name)
  await copyFiles(guest.files, join(disk, 'files'))
  const { blocks, bfree, bsize, files, ffree } = statfsSync(disk)
  const sizeGiB = Math.ceil(((blocks - bfree) * bsize) / GiB + LEAST_FREE_GIB)
  const limits = `size=${sizeGiB}g,nr_inodes=${files - ffree + FREE_INODES}`
  await runProgram('mount', ['-o', `remount,${limits}`, disk])
}

const writeFirstFiles = (root: string, name: string): void => {
  const files = {
    'etc/hostname': `${name}\n`,
    'etc/hosts': '',
    'etc/machine-id': `${hash(name).repeat(2)}\n`,
    'etc/resolv.conf': `nameserver ${GATEWAY}\n`,
  }
  mkdirSync(join(root, 'etc'), { recursive: true })
  for (const [path, content] of Object.entries(files)) writeFileSync(join(root, path), content)
  for (const path of ['', 'etc', ...Object.keys(files)])
    chownSync(join(root, path), ROOT_ID, ROOT_ID)
}

/** Guests that were written after the set-up of this one get their lines too. */
const addHosts = (file: string): void => {
  const lines = `${readFileSync(file, 'utf8')}${readFileSync('/etc/hosts', 'utf8')}`
    .trim()
    .split('\n')
  writeFileSync(file, `${[...new Set(lines)].join('\n')}\n`)
}

/** Follows the youngest children down to the first process of a namespace. */
const findInit = (pid: number): number => {
  if (/^NSpid:.*\t1$/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'))) return pid
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')
  return findInit(Number(children.trim().split(' ').at(-1)))
}

const roleOf = ({ name, isHidden }: BedGuest): 'node' | 'host' | 'guest' => {
  if (name === REAL_NODE) return 'node'
  return isHidden ? 'host' : 'guest'
}

export const createContainer = (vmid: number, guest: BedGuest) => {
  const disk = join(BED, `${vmid}/disk`)
  const files = join(disk, 'files')
  const initFile = join(BED, `${vmid}/init`)
  const mac = `BC:24:11:${hash(guest.name).slice(0, 6).toUpperCase().match(/../g)?.join(':')}`
  const role = roleOf(guest)
  let isRebooting = false
  let running: { pid: number; ended: Promise<unknown> } | undefined

  const prepareDisk = async (): Promise<void> => {
    if (existsSync(disk)) return
    await mountDisk(disk, guest)
    addHosts(join(files, 'root/etc/hosts'))
  }
  const start = async (hasNetwork = true): Promise<void> => {
    if (running) return
    await prepareDisk()
    const script = join(import.meta.dirname, 'scripts/boot.sh')
    const child = spawn(
      'unshare',
      [
        '--mount',
        'sh',
        script,
        `${vmid}`,
        guest.layers,
        mac,
        hasNetwork ? guest.address : '',
        role,
      ],
      { stdio: ['ignore', 'pipe', 'pipe'], detached: true },
    )
    const errors = text(child.stderr)
    const ended = once(child, 'exit').then(async ([, signal]) => {
      running = undefined
      rmSync(initFile, { force: true })
      sendSignal(-child.pid!, 'SIGKILL')
      // The kernel reports a reboot from inside as this signal (man 2 reboot).
      isRebooting = signal === 'SIGHUP' && role !== 'node'
      if (isRebooting) await start(hasNetwork)
      isRebooting = false
    })
    if (!(await Promise.race([once(child.stdout, 'data'), ended])))
      throw new Error(`${guest.name} does not boot: ${await errors}`)
    running = { pid: findInit(child.pid!), ended }
    writeFileSync(initFile, `${running.pid} ${vmid}\n`)
  }
  const stop = async (isForced = false): Promise<void> => {
    if (!running) return
    const { pid, ended } = running
    const timer = setTimeout(() => sendSignal(pid, 'SIGKILL'), SHUTDOWN_MS)
    sendSignal(pid, isForced ? 'SIGKILL' : POWER_OFF)
    await ended
    clearTimeout(timer)
  }
  /** The inodes grow with the bytes, as those of ext4 do. */
  const grow = async (size: number): Promise<void> => {
    const { blocks, bsize, files: inodes } = statfsSync(disk)
    const factor = size / (blocks * bsize)
    if (factor <= 1) return
    await runProgram('mount', [
      '-o',
      `remount,size=${size},nr_inodes=${Math.round(inodes * factor)}`,
      disk,
    ])
  }
  const freeze = (value: '0' | '1'): void => {
    if (running) writeFileSync(`/sys/fs/cgroup/lxc/${vmid}/cgroup.freeze`, value)
  }
  return {
    vmid,
    guest,
    mac,
    role,
    readDisk(): { size: number; used: number } {
      const { blocks, bfree, bsize } = statfsSync(disk)
      return { size: blocks * bsize, used: (blocks - bfree) * bsize }
    },
    grow,
    start,
    stop,
    /** The first process of the guest, as the bed sees it. */
    readPid: (): number | undefined => running?.pid,
    isRunning: (): boolean => running !== undefined || isRebooting,
    run: (script: string, limitS: number): Promise<Ran> => runInGuest(vmid, script, limitS),
    waitForBoot: (): Promise<Ran> =>
      runInGuest(
        vmid,
        'until [ -S /run/systemd/private ]; do sleep 0.2; done; systemctl is-system-running --wait',
        180,
      ),
    /** The guest stands still meanwhile, so that the copy shows one moment. */
    async save(to: string): Promise<void> {
      freeze('1')
      await copyFiles(files, to).finally(() => freeze('0'))
    },
    async load(from: string, size: number): Promise<void> {
      await stop(true)
      await prepareDisk()
      await grow(size)
      await copyFiles(from, files)
    },
  }
}

const sendSignal = (pid: number, signal: NodeJS.Signals | number): void => {
  try {
    process.kill(pid, signal)
  } catch {
    // The process has ended already.
  }
}
