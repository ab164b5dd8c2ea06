/** SSH servers that take a password, and run commands in a real shell with a folder as their /etc/pve. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { join } from 'node:path'
import ssh2, { type Connection } from 'ssh2'
import type { Lab } from '../../../lab/lab.ts'
import { LAB_PASSWORD } from '../../../lab/proxmox/access.ts'
import { generateKey } from '../../../lab/ssh/server.ts'

export type SshNodes = {
  port: string
  keysFile: string
  /** These nodes were sent a password. */
  gotPassword: string[]
  refusing: Set<string>
  /** A login waits for this function. */
  beforeLogin(): Promise<void>
  replaceHostKey(node: string): void
  close(): void
}

export const startSshNodes = async (lab: Lab, home: string): Promise<SshNodes> => {
  const keysFile = join(home, 'shared_keys')
  mkdirSync(join(home, '.ssh'), { recursive: true })
  writeFileSync(keysFile, 'ssh-rsa AAAA root@pve')
  symlinkSync(keysFile, join(home, '.ssh/authorized_keys'))
  const servers: Server[] = []
  const sockets: Socket[] = []
  const hostKeys = new Map<string, string[]>()
  const nodes: SshNodes = {
    port: '0',
    keysFile,
    gotPassword: [],
    refusing: new Set(),
    beforeLogin: async () => {},
    replaceHostKey: (node) => void hostKeys.set(node, [generateKey(ssh2.utils).private]),
    close() {
      for (const server of servers) server.close()
      for (const socket of sockets) socket.destroy()
    },
  }
  const serve = (client: Connection, name: string): void => {
    client.on('error', () => {})
    client.on('authentication', async (login) => {
      await nodes.beforeLogin()
      if (login.method === 'password') nodes.gotPassword.push(name)
      const isRight =
        login.method === 'publickey'
          ? readFileSync(keysFile, 'utf8').includes(login.key.data.toString('base64'))
          : login.method === 'password' && login.password === LAB_PASSWORD
      if (isRight && !nodes.refusing.has(name)) login.accept()
      else login.reject()
    })
    client.on('session', (open) =>
      open().on('exec', (accept, reject, { command }) => {
        // The probes and repairs of the connected Jarvis must not run on this machine.
        if (!/^(umask 077; IFS|grep -hs \. \/etc\/pve)/.test(command)) return reject()
        const channel = accept()
        const shell = spawn('sh', ['-c', command.replaceAll('/etc/pve', home)], {
          env: { HOME: home, PATH: process.env.PATH },
        })
        channel.pipe(shell.stdin).on('error', () => {})
        shell.stdout.pipe(channel, { end: false })
        shell.on('close', (code) => {
          channel.exit(code ?? 1)
          channel.end()
        })
      }),
    )
  }
  const rsa = ssh2.utils.generateKeyPairSync('rsa', { bits: 2048 })
  for (const { name, address } of lab.nodes) {
    hostKeys.set(name, [generateKey(ssh2.utils).private, rsa.private])
    // Proxmox writes this file without a line end.
    mkdirSync(join(home, 'nodes', name), { recursive: true })
    writeFileSync(join(home, 'nodes', name, 'ssh_known_hosts'), `${name} ${rsa.public}`)
    const server = createServer((socket) => {
      sockets.push(socket)
      new ssh2.Server({ hostKeys: hostKeys.get(name)! }, (client) =>
        serve(client, name),
      ).injectSocket(socket)
    })
    await once(server.listen(Number(nodes.port), address.split(':')[0]), 'listening')
    nodes.port = String((server.address() as AddressInfo).port)
    servers.push(server)
  }
  return nodes
}
