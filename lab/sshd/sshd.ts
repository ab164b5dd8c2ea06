/**
 * A real OpenSSH server whose programs ask the simulated cluster. Login, shell, quoting, signals and the
 * process list are real. Each connection has namespaces of its own, without a network.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateKey } from '../ssh/server.ts'
import type { Answer } from '../world/place.ts'

export type SshdOptions = {
  /** The folder of Jarvis. */
  root: string
  /** Answers the call of a stub. `host`: the variable LAB_HOST of the command. */
  answer(host: string, words: string[]): Answer
}

const STUBS =
  'chronyc docker ethtool ip iptables journalctl lxc-attach openssl pct pvecm pvenode pvesr qm systemctl tee umount'.split(
    ' ',
  )
const NAMESPACES = ['--mount', '--pid', '--net', '--uts', '--ipc', '--fork', '--kill-child']
const PATH = '/usr/sbin:/usr/bin:/sbin:/bin'
const CONFIG = `HostKey /lab/host_key
AuthorizedKeysFile /lab/authorized_keys
AuthenticationMethods publickey
StrictModes no
UsePAM no
SetEnv PATH=/lab/stubs:/usr/bin
`

/** Why this machine cannot run it; undefined if it can. */
export const whyNoSshd = (): string | undefined => {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'it needs Linux and root'
  if (!['/usr/sbin/sshd', '/usr/bin/perl', '/usr/bin/pgrep'].every(existsSync))
    return 'it needs the packages openssh-server, perl-base and procps'
  const { status } = spawnSync('unshare', [...NAMESPACES, '--mount-proc', 'true'])
  return status === 0 ? undefined : 'namespaces cannot be made here'
}

/** Listens on a free port of 127.0.0.1; `keyFile` lets root in. */
export const startSshd = async ({ root, answer }: SshdOptions) => {
  const folder = mkdtempSync(join(tmpdir(), 'jarvis-sshd-'))
  await writeFiles(folder, root)
  const sessions = new Set<ChildProcess>()
  const enter = ['unshare', ...NAMESPACES, 'sh', join(root, 'lab/sshd/enter.sh'), folder]
  const listener = createServer({ pauseOnConnect: true, noDelay: true }, (socket) => {
    const session = spawn('setpriv', ['--pdeathsig', 'KILL', ...enter], {
      stdio: [socket, socket, 'ignore'],
      env: { PATH },
    })
    socket.destroy()
    sessions.add(session)
    for (const end of ['exit', 'error']) session.once(end, () => sessions.delete(session))
  }).listen(0, '127.0.0.1')
  const stubs = createServer({ allowHalfOpen: true }, (socket) => serveStub(socket, answer))
  stubs.listen(join(folder, 'socket'))
  await Promise.all([once(listener, 'listening'), once(stubs, 'listening')])
  return {
    address: '127.0.0.1',
    port: (listener.address() as AddressInfo).port,
    keyFile: join(folder, 'client_key'),
    async stop() {
      listener.close()
      stubs.close()
      await Promise.all([...sessions].map((s) => s.kill('SIGKILL') && once(s, 'exit')))
      rmSync(folder, { recursive: true, force: true })
    },
  }
}

const serveStub = (socket: Socket, answer: SshdOptions['answer']) => {
  const chunks: Buffer[] = []
  socket.on('error', () => socket.destroy())
  socket.on('data', (chunk: Buffer) => chunks.push(chunk))
  socket.on('end', () => {
    const [host = '', ...words] = Buffer.concat(chunks).toString().split('\0')
    const { code = 0, out = '', err = '' } = answer(host, words)
    socket.end([code, out, err].join('\0'))
  })
}

const writeFiles = async (folder: string, root: string) => {
  const { utils } = (await import('ssh2')).default
  const write = (name: string, text: string, mode = 0o600) =>
    writeFileSync(join(folder, name), text, { mode })
  const client = generateKey(utils)
  write('client_key', client.private)
  write('authorized_keys', client.public)
  write('host_key', generateKey(utils).private)
  write('sshd_config', CONFIG)
  for (const name of ['root', 'stubs']) mkdirSync(join(folder, name))
  const stub = readFileSync(join(root, 'lab/sshd/stub.pl'), 'utf8')
  for (const name of STUBS) write(`stubs/${name}`, stub, 0o700)
}
