/** Connects the simulated Proxmox with the container that plays its node. guests/node/setup.sh has the other ends. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { pipeline } from 'node:stream'
import ssh2, { type ParsedKey } from 'ssh2'
import type { Lab } from '../../lab/lab.ts'
import { createJobs, runCommand } from '../../lab/ssh/shell.ts'
import { onNode } from '../../lab/world/place.ts'
import { BED, type Container } from './container.ts'

const API_PORT = 8006
const SSH_PORT = 8022
const LOGIN_MS = 15_000
/** A fault may install this program, which stands for the work of LXC on the node. */
const START_HOOK = '/usr/local/sbin/bed-start'

const SIMULATED_SCRIPT =
  /^(pvesh|unlock|ceph|ha-maintenance|drop-raw-lines|zfs-.*|space-(content|pool))$/
/** These commands need Proxmox, or would show the hardware of this machine. */
const SIMULATED_COMMAND =
  /^(pct|qm|pve\w+|perl|vzdump|ha-manager) |\b(smartctl|hwmon|zfs|zpool|lvs|mdstat|qmeventd|qemu-server|proxmox-boot-tool|vmlinuz)\b|-ssl\.|\/sys\/bus/

/** `guests` is the place from which the bed enters guests. */
export const choosePlace = (words: string[]): 'node' | 'guests' | 'simulator' => {
  const line = words.join(' ')
  const script = words[0] === 'sh' ? /^# jarvis (\S+)/m.exec(words[2] ?? '')?.[1] : undefined
  // The first argument of these scripts is the guest from whose network they ask.
  if (script?.startsWith('ask-')) return /^\d+$/.test(words[4] ?? '') ? 'guests' : 'node'
  if (/\b(lxc-attach|lxc-info|pct exec) /.test(line)) return 'guests'
  const isSimulated = script ? SIMULATED_SCRIPT.test(script) : SIMULATED_COMMAND.test(line)
  return isSimulated ? 'simulator' : 'node'
}

export const spawnOnNode = (words: string[]) =>
  spawn(join(BED, 'programs/lxc-attach'), ['-n', 'node', '-v', 'HOME=/root', '--', ...words], {
    detached: true,
  })

const serve = (name: string, accept: (socket: Socket) => unknown): void => {
  const path = join(BED, 'sockets', name)
  createServer((socket) => accept(socket.on('error', () => {}))).listen({ path, writableAll: true })
}

const forward = (socket: Socket, host: string, port: number): void =>
  void pipeline(socket, connect({ host, port, noDelay: true }), socket, () => {})

const canLogIn = (host: string, privateKey: string): Promise<boolean> => {
  const client = new ssh2.Client()
  return new Promise<boolean>((resolve) => {
    client.on('ready', () => resolve(true)).on('error', () => resolve(false))
    client.connect({ host, username: 'root', privateKey, readyTimeout: LOGIN_MS })
  }).finally(() => client.end())
}

/** Afterwards, the lab names the address of the container, so that all traffic crosses its network. */
export const connectNode = async (lab: Lab, node: Container): Promise<void> => {
  const { world } = lab
  const { address } = node.guest
  const { key, hosts } = lab.ssh!
  const { address: inner, port: sshPort } = hosts[0]!
  const apiPort = Number(lab.nodes[0]!.address.split(':')[1])
  const place = onNode(world.nodes[0]!)
  serve('api', (socket) => forward(socket, inner, apiPort))
  serve('ssh', async (socket) =>
    (await canLogIn(address, key)) ? forward(socket, inner, sshPort) : socket.destroy(),
  )
  serve('programs', async (socket) => {
    const [line] = await once(createInterface(socket), 'line')
    const scene = { place, world, clock: world.clock, jobs: createJobs(), isTerminal: false }
    socket.end(JSON.stringify(await runCommand(JSON.parse(line), scene)))
  })
  const blob = (ssh2.utils.parseKey(key) as ParsedKey).getPublicSSH().toString('base64')
  await node.run(`echo 'ssh-ed25519 ${blob} jarvis' | tee -a /root/.ssh/authorized_keys{,2}`, 20)
  place.node.listStartErrors = async (vmid) => {
    const { ok, output } = await node.run(`[ ! -x ${START_HOOK} ] || ${START_HOOK} ${vmid}`, 20)
    return ok ? [] : output.split('\n')
  }
  place.node.ip = address
  lab.nodes[0]!.address = `${address}:${API_PORT}`
  hosts[0]!.port = SSH_PORT
}
