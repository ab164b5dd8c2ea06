/**
 * Installs the SSH key of Jarvis through the one node whose host key the owner has accepted. The
 * nodes of a cluster share root's `authorized_keys`, so the password goes to no other machine.
 */
import { type Clock, seconds } from '../../base/clock.ts'
import type { SshHost } from '../../base/config/connections.ts'
import { AppError } from '../../base/errors.ts'
import { quote } from '../../cluster/ssh/command.ts'
import type { ConnectLogin } from '../../cluster/ssh/connect.ts'
import { type HostKey, hostKeyOf } from '../../cluster/ssh/host-keys.ts'
import { createIdentity } from '../../cluster/ssh/identity.ts'
import { buildKeyCommand, COPY_SPARE_KEY } from '../../cluster/ssh/spare-key.ts'
import type { FoundNode } from './nodes.ts'
import {
  connectTo,
  hostOf,
  type SshKey,
  type SshLogin,
  type SshSetup,
  testLogin,
} from './ssh-key.ts'

/** The line is appended, because a replaced file would no longer be the link into /etc/pve. */
const APPEND_LINE = `umask 077; IFS= read -r line && mkdir -p ~/.ssh && keys=~/.ssh/authorized_keys && {
grep -qsxF "$line" "$keys" || { [ -z "$(tail -c1 "$keys" 2>/dev/null)" ] || echo; printf '%s\\n' "$line"; } >>"$keys"; }`

/** Proxmox records the RSA key of each node (PVE/Cluster/Setup.pm). Older releases use the last file. */
const LIST_HOST_KEYS = 'grep -hs . /etc/pve/nodes/*/ssh_known_hosts /etc/pve/priv/known_hosts; true'

const MOST_CHARACTERS = 1_000_000

type Entry = { host: SshHost; hostKey: HostKey; clock: Clock }

const run = async (
  { host, hostKey, clock }: Entry,
  login: ConnectLogin,
  command: string,
  input = '',
): Promise<string> => {
  const client = await connectTo(host, hostKey, login, clock)
  let cancel = (): void => {}
  try {
    return await new Promise<string>((resolve, reject) => {
      const fail = (why: string): void =>
        reject(new AppError('failed', `A command on ${host.name} failed: ${why}.`))
      cancel = clock.after(seconds(15), () => fail('it did not end within 15 s'))
      client.exec(command, (error, channel) => {
        if (error) return fail(error.message)
        let output = ''
        const collect = (chunk: Buffer): void => {
          if (output.length < MOST_CHARACTERS) output += chunk
        }
        channel.on('data', collect).stderr.on('data', collect)
        channel.on('error', (cause: Error) => fail(cause.message))
        channel.on('close', (code: number) =>
          code === 0 ? resolve(output) : fail(output.trim().slice(-200) || 'it gave no reason'),
        )
        channel.end(input)
      })
    })
  } finally {
    cancel()
    client.end()
  }
}

const findRecordedKey = (knownHosts: string, node: string): HostKey | undefined => {
  for (const [, name, blob] of knownHosts.matchAll(/^(\S+) \S+ (AAAA[\w+/=]{40,})/gm))
    if (name!.toLowerCase() === node.toLowerCase()) return hostKeyOf(Buffer.from(blob!, 'base64'))
  return undefined
}

type Installation = {
  /** The first node is the one that has `hostKey`. */
  nodes: FoundNode[]
  hostKey: HostKey
  access: SshLogin & SshKey
  password: string | undefined
  clock: Clock
}

/** Throws if the key does not work on the first node. Failures of the others are in `loginErrors`. */
export const installKey = async ({
  nodes,
  hostKey,
  access,
  password,
  clock,
}: Installation): Promise<SshSetup> => {
  const [first, ...others] = nodes.map((node) => hostOf(node, access))
  const entry = { host: first!, hostKey, clock }
  const failure = await testLogin(entry.host, hostKey, access, clock)
  if (failure) {
    if (password === undefined) throw new AppError('unauthorized', failure)
    const login = { description: 'a password', credentials: async () => ({ password }) }
    await run(entry, login, APPEND_LINE, `${access.line}\n`)
  }
  const knownHosts = await run(entry, createIdentity(access), LIST_HOST_KEYS)
  const confirmed = new Map([[entry.host.name, hostKey]])
  const loginErrors = new Map<string, string>()
  const tryNode = async (host: SshHost): Promise<void> => {
    const key = findRecordedKey(knownHosts, host.name)
    if (key) confirmed.set(host.name, key)
    loginErrors.set(
      host.name,
      key
        ? await testLogin(host, key, access, clock)
        : `The cluster has no host key of ${host.name} on record.`,
    )
  }
  await Promise.all(others.map(tryNode))
  const copy = buildKeyCommand(COPY_SPARE_KEY, [access.line]).map(quote).join(' ')
  const open = [entry.host, ...others].filter(({ name }) => !loginErrors.get(name))
  // A node on which this fails gets the advice `node.ssh-key`, whose button tries again.
  await Promise.allSettled(
    open.map((host) =>
      run({ host, hostKey: confirmed.get(host.name)!, clock }, createIdentity(access), copy),
    ),
  )
  return { ...access, hostKeys: [], confirmed, loginErrors }
}
