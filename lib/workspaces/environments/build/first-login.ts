/** Finds the address of a new container, and logs in to it for the first time. */

import { createHash } from 'node:crypto'
import { isIPv4 } from 'node:net'
import { sleep } from '../../../base/clock.ts'
import { AppError, toAppError } from '../../../base/errors.ts'
import { enterContainer } from '../../../cluster/proxmox/enter-guest.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import type { NetworkAddress } from '../../../cluster/proxmox/types.ts'
import type { HostKey } from '../../../cluster/ssh/host-keys.ts'
import type { BuildServices } from './services.ts'

const EVERY_MS = 250
const ADDRESS_MS = 60_000
const LOGIN_MS = 90_000

/**
 * Waits for the address: DHCP needs 4 to 8 s. Proxmox reports no error if there is no DHCP server, so
 * only the time tells. Throws `timeout`.
 */
export const findAddress = async (
  { proxmox, clock }: Pick<BuildServices, 'proxmox' | 'clock'>,
  ref: GuestRef,
  signal: AbortSignal,
): Promise<string> => {
  const until = clock.monotonic() + ADDRESS_MS
  let hasAnswered = false
  for (;;) {
    // The call fails or hangs now and then while the container starts.
    const networks = await proxmox.guests.interfaces(ref, { signal }).catch(toAppError)
    const hasFailed = networks instanceof AppError
    const address = hasFailed ? undefined : usableAddress(networks)
    if (address) return address
    hasAnswered ||= !hasFailed
    if (clock.monotonic() >= until)
      throw hasFailed && !hasAnswered ? unreadable(ref, networks) : noAddress(ref)
    await sleep(clock, EVERY_MS, signal)
  }
}

/** Source of the versions: debian/changelog of pve-container. */
const VERSIONS = 'This needs pve-container 5.0.6, and 5.2.0 if Jarvis asks through another node.'

const unreadable = ({ vmid }: GuestRef, cause: AppError): AppError =>
  new AppError(
    'timeout',
    `Proxmox does not tell the address of container ${vmid}: ${cause.message}`,
    {
      next: `${VERSIONS} Check with: pveversion -v`,
      cause,
    },
  )

const noAddress = ({ vmid }: GuestRef): AppError =>
  new AppError('timeout', `Container ${vmid} has no address after 60 s.`, {
    next: 'Check that its bridge has a DHCP server, or set network: ipv4 in the file. With several nodes, all need pve-container 5.2.0 or later.',
  })

/** IPv4 first. Not those of Docker, of the container itself, or of a link without a router. */
export const usableAddress = (networks: readonly NetworkAddress[]): string | undefined => {
  const all = networks
    .filter(({ name }) => !/^(lo|docker|br-|veth|tailscale)/.test(name))
    .flatMap(({ addresses }) => addresses.map((a) => a.replace(/\/.*/, '')))
    .filter((a) => !/^(169\.254\.|fe80:)/i.test(a))
  return all.find(isIPv4) ?? all[0]
}

/**
 * Waits until a command runs. `renewed`: the host key that an interrupted `renewHostKey` has made. Throws
 * what the last attempt failed with.
 */
export const logIn = async (
  services: BuildServices,
  host: string,
  ref: GuestRef,
  { signal, renewed }: { signal: AbortSignal; renewed?: HostKey | undefined },
): Promise<void> => {
  const { shell, pinHostKey } = services
  await untilSshAnswers(services, ref, signal, async () => {
    const { shown, accepted } = await shell.readHostKey(host)
    // Later logins must meet the same key.
    if (!accepted || shown.fingerprint === renewed?.fingerprint) {
      const told = await readKeyThroughNode(services, ref)
      const by = `Jarvis, ${told ? 'through its node' : 'at the first login'}`
      await pinHostKey(host, ref, { key: told ?? shown, by, signal })
    }
    const { code } = await shell.exec(host, ['true'], { signal, timeoutMs: 10_000 })
    if (code === 0) return
    throw new AppError('unreachable', `Container ${ref.vmid} accepts the login, but runs nothing.`)
  })
}

const untilSshAnswers = async (
  { clock }: Pick<BuildServices, 'clock'>,
  ref: GuestRef,
  signal: AbortSignal,
  attempt: () => Promise<void>,
): Promise<void> => {
  const until = clock.monotonic() + LOGIN_MS
  for (;;) {
    try {
      return await attempt()
    } catch (thrown) {
      signal.throwIfAborted()
      const { kind, message, next } = toAppError(thrown)
      if (clock.monotonic() >= until)
        throw new AppError(kind, message, {
          next: next ?? `Check on its node: pct exec ${ref.vmid} -- systemctl status ssh`,
          cause: thrown,
        })
    }
    await sleep(clock, EVERY_MS, signal)
  }
}

/**
 * Reads the host key where nobody on the network can answer instead. Undefined without SSH to the
 * node; then the key of the first login counts, which is seconds after the creation.
 */
const readKeyThroughNode = async (
  { nodes }: BuildServices,
  { node, vmid }: GuestRef,
): Promise<HostKey | undefined> => {
  if (!nodes) return undefined
  try {
    const host = nodes.host(node).name
    const command = [...enterContainer(vmid), 'cat', '/etc/ssh/ssh_host_ed25519_key.pub']
    const { stdout, code } = await nodes.exec(host, command, { timeoutMs: 15_000 })
    return code === 0 ? hostKeyIn(stdout) : undefined
  } catch {
    return undefined
  }
}

/** Reads a public key file. Undefined if it holds no ed25519 key. */
const hostKeyIn = (text: string): HostKey | undefined => {
  const blob = /^ssh-ed25519 ([A-Za-z0-9+/=]+)/m.exec(text)?.[1]
  if (!blob) return undefined
  const hash = createHash('sha256').update(Buffer.from(blob, 'base64')).digest('base64')
  return { algorithm: 'ssh-ed25519', fingerprint: `SHA256:${hash.replace(/=+$/, '')}` }
}

const MAKE_KEY = `# jarvis: make a host key
set -e; cd /etc/ssh
[ -e jarvis_new_key ] || ssh-keygen -q -t ed25519 -N '' -C '' -f jarvis_new_key
cat jarvis_new_key.pub`
/** sshd reads its keys anew on HUP and keeps open sessions. Started by a socket, it has no pid file. */
const USE_KEY = `# jarvis: use the host key
set -e; cd /etc/ssh
rm -f ssh_host_*; mv jarvis_new_key ssh_host_ed25519_key; mv jarvis_new_key.pub ssh_host_ed25519_key.pub
ssh-keygen -A >/dev/null
rm -f /etc/machine-id; systemd-machine-id-setup >/dev/null 2>&1 || :
[ ! -e /run/sshd.pid ] || kill -HUP "$(cat /run/sshd.pid)"`

/**
 * Gives a copy a host key and a machine id of its own. The new key comes over the connection that was
 * proven before. A repetition after a crash finds it in `saved`.
 */
export const renewHostKey = async (
  { shell, clock, pinHostKey }: BuildServices,
  host: string,
  ref: GuestRef,
  { save, signal }: { save(data: unknown): void; signal: AbortSignal },
): Promise<void> => {
  const { stdout, stderr } = await shell.exec(host, ['sh', '-c', MAKE_KEY], { signal })
  const key = hostKeyIn(stdout)
  if (!key) throw new AppError('failed', `No new host key: ${stderr.slice(0, 300)}`)
  save(key)
  const { code, stderr: why } = await shell.exec(host, ['sh', '-c', USE_KEY], { signal })
  if (code !== 0) throw new AppError('failed', `The new host key is not used: ${why.slice(0, 300)}`)
  const by = 'Jarvis, over the first connection to the copy'
  await untilSshAnswers({ clock }, ref, signal, () => pinHostKey(host, ref, { key, by, signal }))
}
